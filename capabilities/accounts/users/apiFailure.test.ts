/** A failed API request must block only the affected resource, whose status quotes Kubernetes' message. */
import { describe, expect, test } from "vitest";
import { AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import {
  describeObjectRef,
  toObjectRef,
  type KubeObject,
  type KubeObjectRef,
  type Secret,
} from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import { sampleVariants } from "../../../test/kit/variants";

const ERRORS = {
  quota: [403, 'secrets "x" is forbidden: exceeded quota: few, requested: count/secrets=1'],
  webhook: [403, 'admission webhook "names.example.com" denied the request: not like this'],
  invalid: [422, "metadata.name: Invalid value: must be no more than 253 characters"],
  conflict: [409, "the object has been modified"],
  busy: [429, "too many requests, please try again later"],
  broken: [500, "etcdserver: request timed out"],
} as const;
type ErrorName = keyof typeof ERRORS;

class RefusingAccounts extends AccountsTestHarness {
  /** The requests concerning the resource under test, in order of first occurrence. */
  readonly asked = new Set<string>();

  /** @param refused the request to reject, such as "create Secret retail/bad-mysql" */
  constructor(public refused?: { readonly request: string; readonly error: ErrorName }) {
    super();
    const { kube } = this;
    const { get, create, patch, delete: remove } = kube;
    Object.assign(kube, {
      get: async (ref: KubeObjectRef) => (this.intercept("get", ref), get.call(kube, ref)),
      create: async (object: KubeObject) => (
        this.intercept("create", toObjectRef(object)),
        create.call(kube, object)
      ),
      patch: async (ref: KubeObjectRef, change: object) => (
        this.intercept("status" in change ? "status" : "patch", ref),
        patch.call(kube, ref, change)
      ),
      delete: async (ref: KubeObjectRef, uid?: string) => (
        this.intercept("delete", ref),
        remove.call(kube, ref, uid)
      ),
    });
  }

  private intercept(verb: string, ref: KubeObjectRef): void {
    const request = `${verb} ${describeObjectRef(ref)}`;
    if (ref.name.startsWith("bad") && ref.kind !== "Event") this.asked.add(request);
    if (this.refused?.request !== request) return;
    const [status, reason] = ERRORS[this.refused.error];
    throw new KubeError(status, request, reason);
  }

  remove(what: string, spec: object = {}): void {
    const object = this.find(what);
    const metadata = { ...object.metadata, deletionTimestamp: "2026-11-21T12:00:00Z" };
    this.kube.put({ ...object, metadata, spec: { ...object.spec, ...spec } } as KubeObject);
  }

  async later(seconds: number): Promise<void> {
    for (let at = 0; at < seconds; at += 10) {
      this.now = new Date(this.now.getTime() + 10_000);
      await this.reconcile(1);
    }
  }
}

const BAD = "MySQLUser retail/bad";

/** The changes made to the resource under test. */
const SCENARIOS: Readonly<Record<string, (w: RefusingAccounts) => void>> = {
  "a new user": (w) => w.applyUser("bad", {}, { finalizers: [] }),
  "a new database": (w) => w.applyDatabase("bad", {}, { finalizers: [] }),
  "a user whose connection URLs change": (w) =>
    w.controller.places.update("retail/shop", { ...w.controller.places.get("retail/shop")!, port: 3307 }),
  "a deleted user": (w) => w.remove(BAD),
  "a deleted user whose account is retained": (w) => w.remove(BAD, { deletionPolicy: "retain" }),
};

async function runScenario(w: RefusingAccounts, scenario: string): Promise<void> {
  const { refused } = w;
  w.refused = undefined;
  w.applyUser("leaves");
  if (!scenario.startsWith("a new")) w.applyUser("bad");
  await w.reconcile(3);
  w.refused = refused;
  w.asked.clear();
  SCENARIOS[scenario]?.(w);
  w.applyUser("comes");
  w.remove("MySQLUser retail/leaves");
  await w.later(30);
}

const object = (w: RefusingAccounts) => w.find(BAD) ?? w.find("MySQLDatabase retail/bad");
const isDone = (w: RefusingAccounts) => object(w) === undefined || object(w).status?.phase === "Ready";

describe.each(Object.keys(SCENARIOS))("%s", (scenario) => {
  test.each(sampleVariants(Object.keys(ERRORS) as ErrorName[], 2))(
    "an API error (%s) on any request blocks no other resource",
    async (error) => {
      const baseline = new RefusingAccounts();
      await runScenario(baseline, scenario);
      expect([isDone(baseline), baseline.asked.size > 0]).toEqual([true, true]);
      for (const request of baseline.asked) {
        const w = new RefusingAccounts({ request, error });
        await runScenario(w, scenario);
        expect([request, w.describeStatus("MySQLUser retail/comes")]).toEqual([
          request,
          expect.stringMatching(/^Ready/),
        ]);
        expect([request, w.find("MySQLUser retail/leaves")]).toEqual([request, undefined]);
        // A failed status write cannot be reported in the status, and a conflict is only retried.
        if (!request.startsWith("status") && error !== "conflict") {
          const ready = object(w).status?.conditions?.find(({ type }) => type === "Ready");
          expect([request, ready]).toMatchObject([request, { status: "False" }]);
          expect([request, ready?.message]).toEqual([request, expect.stringContaining(ERRORS[error][1])]);
        }
        w.refused = undefined;
        await w.later(70);
        expect([request, isDone(w)]).toEqual([request, true]);
      }
    },
  );
});

test("dropping an account does not wait for the Secrets of other users", async () => {
  const w = new RefusingAccounts();
  w.applyUser("leaves", { adopt: true });
  await w.reconcile(3);
  w.applyUser("bad", { name: "leaves" });
  w.remove("MySQLUser retail/leaves");
  const documents: unknown[] = [];
  const { putAccounts } = w.agents;
  w.agents.putAccounts = async (address, credentials, wanted) => {
    documents.push(wanted.users.map(({ owner, present, adopt }) => [owner, { present, adopt }]));
    expect(w.kube.find("Secret retail/bad-mysql") === undefined).toBe(documents.length === 1);
    return putAccounts.call(w.agents, address, credentials, wanted);
  };
  await w.reconcile(1);
  // The drop must not adopt an account whose owner the first document omits.
  const leaves = ["retail/leaves", { present: false, adopt: false }];
  expect(documents).toEqual([[leaves], [["retail/bad", { present: true, adopt: false }], leaves]]);
});

test("supports a MySQLUser name that is longer than a label value", async () => {
  const w = new RefusingAccounts();
  const name = "a".repeat(198);
  w.applyUser(name, { name: "long" });
  await w.reconcile();
  const [label = ""] = w.kube.all("Secret").map(({ metadata }) => metadata.labels?.["porpoise.dev/user"]);
  expect(label).toMatch(/^a{30}_[0-9a-f]{32}$/);
  expect(w.describeStatus(`MySQLUser retail/${name}`)).toContain("Ready");
  const secret = `Secret retail/${name}-mysql`;
  const stored = w.kube.find<Secret>(secret)!;
  w.kube.put({ ...stored, data: { ...stored.data, password: btoa("edited") } } as Secret);
  await w.reconcile(3);
  expect(w.readSecret(`${name}-mysql`)["uri"]).toContain(":edited@");
});
