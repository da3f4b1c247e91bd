/** Tests master key rotation, which notifies every agent and then runs a rolling restart. */
import { expect, test } from "vitest";
import type { KeyringStatus } from "../../api/wire/memberStatus";
import { buildSampleCluster } from "../../test/kit/controller/fakes";
import type { ObservedInstance } from "../core/cluster/instance";
import { buildClusterMembers } from "../core/cluster/members/members";
import type { OperationSituation } from "./decision";
import { rotateProcedure } from "./rotate";

const REQUESTED_AT = "2026-01-02T03:04:05Z";
const spec = { cluster: "shop", type: "rotate", rotate: { what: "keyring" } };

function buildSituation(
  { annotation, uids = ["a", "b"] }: { annotation?: string; uids?: readonly string[] },
  ...keyrings: readonly KeyringStatus[]
): OperationSituation {
  const encryption = { keyring: { secretName: "vault" } };
  const cluster = buildSampleCluster({ instances: 2, witness: {}, encryption });
  const annotations = annotation === undefined ? {} : { "porpoise.dev/rotate": annotation };
  const instances = keyrings.map((keyring, at) => ({
    name: `shop-${at}`,
    kind: "voter",
    isInSpec: true,
    pod: { uid: uids[at] },
    member: { name: `shop-${at}`, ready: true, mysqld: "running", errant: "", keyring },
  }));
  const witness = { name: "shop-witness", kind: "witness", isInSpec: true, pod: { uid: "w" } };
  const steps = ["restart shop-0", "restart shop-1"].map((name) => ({ name, phase: "Pending" }));
  const before = { asked: REQUESTED_AT, "shop-0": "a", "shop-1": "b" };
  const all = [...instances, witness] as unknown as readonly ObservedInstance[];
  return {
    operation: { metadata: { name: "act" }, spec, status: { phase: "Running", steps, before } },
    cluster: { ...cluster, metadata: { ...cluster.metadata, annotations } },
    instances: all,
    members: buildClusterMembers(cluster, all),
    now: new Date(REQUESTED_AT),
  } as unknown as OperationSituation;
}

test("key rotation records the request time and plans a restart of every member except the witness", () => {
  const startDecision = rotateProcedure.begin(buildSituation({}, {}, {}));
  expect(startDecision).toMatchObject({ before: { asked: REQUESTED_AT, "shop-0": "a", "shop-1": "b" } });
  expect(JSON.stringify(startDecision)).not.toContain("witness");
});

test("key rotation annotates the cluster, and restarts no pod until every agent has received the request", () => {
  expect(rotateProcedure.decideNext(buildSituation({}, {}, {}))).toMatchObject({
    effect: { action: "renewKeys", requestedAt: REQUESTED_AT },
  });
  const partlyNotified = rotateProcedure.decideNext(
    buildSituation({ annotation: REQUESTED_AT }, { asked: REQUESTED_AT }, {}),
  );
  expect(partlyNotified).toMatchObject({ waitsFor: "shop-1 to receive the rotation request" });
  expect(partlyNotified.instancesToRestart).toBeUndefined();
  const allNotified = rotateProcedure.decideNext(
    buildSituation({ annotation: REQUESTED_AT }, { asked: REQUESTED_AT }, { asked: REQUESTED_AT }),
  );
  expect(allNotified.instancesToRestart).toEqual(["shop-0", "shop-1"]);
});
