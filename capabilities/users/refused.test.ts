/** A failed API request must block only the affected resource, whose status quotes Kubernetes' message. */
import { describe, expect, test } from "vitest";
import { PlayedAccounts } from "../../testkit/controller/playedAccounts";
import { describeRef, refOf, type KubeObject, type Ref, type Secret } from "../../kube/objects";
import { KubeError } from "../../kube/port";

const ERRORS = {
  quota: [403, 'secrets "x" is forbidden: exceeded quota: few, requested: count/secrets=1'],
  webhook: [403, 'admission webhook "names.example.com" denied the request: not like this'],
  invalid: [422, "metadata.name: Invalid value: must be no more than 253 characters"],
  conflict: [409, "the object has been modified"],
  busy: [429, "too many requests, please try again later"],
  broken: [500, "etcdserver: request timed out"],
} as const;
type ErrorName = keyof typeof ERRORS;

class RefusingAccounts extends PlayedAccounts {
  /** The requests concerning the resource under test, in order of first occurrence. */
  readonly asked = new Set<string>();

  /** @param refused the request to reject, such as "create Secret retail/bad-mysql" */
  constructor(public refused?: { readonly request: string; readonly error: ErrorName }) {
    super();
    const { kube } = this;
    const { get, create, patch, delete: remove } = kube;
    Object.assign(kube, {
      get: async (ref: Ref) => (this.pass("get", ref), get.call(kube, ref)),
      create: async (object: KubeObject) => (this.pass("create", refOf(object)), create.call(kube, object)),
      patch: async (ref: Ref, change: object) => (
        this.pass("status" in change ? "status" : "patch", ref),
        patch.call(kube, ref, change)
      ),
      delete: async (ref: Ref, uid?: string) => (this.pass("delete", ref), remove.call(kube, ref, uid)),
    });
  }

  private pass(verb: string, ref: Ref): void {
    const request = `${verb} ${describeRef(ref)}`;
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
      await this.look(1);
    }
  }
}

const BAD = "MySQLUser retail/bad";

/** The changes made to the resource under test. */
const DEEDS: Readonly<Record<string, (w: RefusingAccounts) => void>> = {
  "a new user": (w) => w.user("bad", {}, { finalizers: [] }),
  "a new database": (w) => w.database("bad", {}, { finalizers: [] }),
  "a user whose connection URLs change": (w) =>
    w.controller.places.note("retail/shop", { ...w.controller.places.get("retail/shop")!, port: 3307 }),
  "a deleted user": (w) => w.remove(BAD),
  "a deleted user whose account is retained": (w) => w.remove(BAD, { deletionPolicy: "retain" }),
};

async function play(w: RefusingAccounts, deed: string): Promise<void> {
  const { refused } = w;
  w.refused = undefined;
  w.user("leaves");
  if (!deed.startsWith("a new")) w.user("bad");
  await w.look(3);
  w.refused = refused;
  w.asked.clear();
  DEEDS[deed]?.(w);
  w.user("comes");
  w.remove("MySQLUser retail/leaves");
  await w.later(30);
}

const object = (w: RefusingAccounts) => w.find(BAD) ?? w.find("MySQLDatabase retail/bad");
const isDone = (w: RefusingAccounts) => object(w) === undefined || object(w).status?.phase === "Ready";

describe.each(Object.keys(DEEDS))("%s", (deed) => {
  test.each(Object.keys(ERRORS) as ErrorName[])(
    "an API error (%s) on any request blocks no other resource",
    async (error) => {
      const calm = new RefusingAccounts();
      await play(calm, deed);
      expect([isDone(calm), calm.asked.size > 0]).toEqual([true, true]);
      for (const request of calm.asked) {
        const w = new RefusingAccounts({ request, error });
        await play(w, deed);
        expect([request, w.said("MySQLUser retail/comes")]).toEqual([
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
  w.user("leaves", { adopt: true });
  await w.look(3);
  w.user("bad", { name: "leaves" });
  w.remove("MySQLUser retail/leaves");
  const told: unknown[] = [];
  const { putAccounts } = w.agents;
  w.agents.putAccounts = async (address, credentials, wanted) => {
    told.push(wanted.users.map(({ owner, present, adopt }) => [owner, { present, adopt }]));
    expect(w.kube.find("Secret retail/bad-mysql") === undefined).toBe(told.length === 1);
    return putAccounts.call(w.agents, address, credentials, wanted);
  };
  await w.look(1);
  // The drop must not adopt an account whose owner the first document omits.
  const leaves = ["retail/leaves", { present: false, adopt: false }];
  expect(told).toEqual([[leaves], [["retail/bad", { present: true, adopt: false }], leaves]]);
});

test("supports a MySQLUser name that is longer than a label value", async () => {
  const w = new RefusingAccounts();
  const name = "a".repeat(198);
  w.user(name, { name: "long" });
  await w.look();
  const [label = ""] = w.kube.all("Secret").map(({ metadata }) => metadata.labels?.["porpoise.dev/user"]);
  expect(label).toMatch(/^a{30}_[0-9a-f]{32}$/);
  expect(w.said(`MySQLUser retail/${name}`)).toContain("Ready");
  const secret = `Secret retail/${name}-mysql`;
  const stored = w.kube.find<Secret>(secret)!;
  w.kube.put({ ...stored, data: { ...stored.data, password: btoa("edited") } } as Secret);
  await w.look(3);
  expect(w.secret(`${name}-mysql`)["uri"]).toContain(":edited@");
});
