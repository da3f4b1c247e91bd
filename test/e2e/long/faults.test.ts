/**
 * Repeats the faults of test/faults on Kubernetes, with a real kubelet, Service and CNI, and clients that
 * only use the Service. Agent crashes, full outages, slow disks and clock jumps have their own files in this
 * folder.
 */
import { afterAll, beforeAll, describe, expect } from "vitest";
import { awaitHealthy, readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import {
  awaitNewTerm,
  FAULTS,
  incident,
  primaryPod,
  leadershipOf,
  type Fault,
} from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { emptyVolume, fillVolume, killInPod } from "../../../sandbox/faults";
import { HANG_MAX_MS, noteGap } from "../silence";
import {
  expectFailover,
  NAMESPACE,
  podOf,
  SHOP,
  scenario,
  underWriters,
  WHOLE_MS,
  wholeAgain,
  wholeShop,
  writingTo,
} from "../shop";
import { cut, flapping, frozen, signalled } from "./podFaults";

const STRUCK: readonly (readonly [what: string, fault: Fault, maxMs?: number])[] = [
  ["its mysqld receives an external SIGTERM", signalled("mysqld", "SIGTERM")],
  ["its agent receives an external SIGTERM", signalled("agent", "SIGTERM")],
  ["its supervisor is killed, and the container with it", signalled("supervisor", "SIGKILL")],
  ["its agent and mysqld freeze and later resume", frozen("agent", "mysqld")],
  ["its mysqld alone freezes", frozen("mysqld"), HANG_MAX_MS],
  ["its agent alone freezes", frozen("agent")],
  ["it is partitioned from its peers but not from its clients", cut("both")],
  ["traffic from its peers is dropped", cut("in")],
  ["traffic to its peers is dropped", cut("out")],
  ["its network link flaps", flapping],
];

describe("the primary is replaced and rejoins automatically, without data loss, when", () => {
  scenario("its mysqld is killed", () =>
    underWriters({}, async (writers) => {
      await expectFailover("mysqld-sigkill", await incident(SHOP, writers, FAULTS["mysqld-sigkill"]));
    }),
  );

  scenario("its pod is deleted, which triggers a switchover first", () =>
    underWriters({}, async (writers) => {
      const one = await incident(SHOP, writers, FAULTS["pod-deleted"]);
      await expectFailover("pod-deleted", one);
      expect(one.after.primary).not.toBe(one.before.primary);
      // Writes were blocked first, so there were no unacknowledged transactions to discard.
      expect(one.comeback.how).toBe("kept");
    }),
  );

  for (const [what, fault, maxMs] of STRUCK)
    scenario(what, () =>
      underWriters({}, async (writers) => {
        const at = Date.now();
        const { before, after } = await incident(SHOP, writers, fault);
        expect(after.term).toBeGreaterThan(before.term);
        noteGap(what, writers, at, maxMs);
      }),
    );

  scenario("its mysqld dies and the next primary's mysqld dies immediately after promotion", () =>
    underWriters({}, async (writers) => {
      const start = await wholeShop();
      const { at } = await killInPod(podOf(leadershipOf(start).primary), "mysqld");
      const next = await awaitNewTerm(start);
      await killInPod(podOf(next.primary), "mysqld");
      await writers.awaitOk(Date.now(), 60_000);
      await wholeAgain(start, { sameTerm: false });
      noteGap("two primaries in a row", writers, at);
    }),
  );
});

scenario("freezing the primary's supervisor loses no row, with or without a failover", () =>
  underWriters({}, async (writers) => {
    const start = await wholeShop();
    const pod = start.pods.find(({ instance }) => instance === leadershipOf(start).primary);
    if (!pod) throw new Error("the primary has no pod");
    const { at, undo } = await frozen("supervisor")(pod, SHOP);
    await undo?.();
    await wholeAgain(start, { sameTerm: true });
    await writers.awaitOk(Date.now(), 30_000);
    noteGap("supervisor frozen", writers, at);
  }),
);

const TIGHT: ClusterRef = { namespace: NAMESPACE, name: "tight" };

describe("the primary's disk is full", () => {
  beforeAll(async () => {
    await applyCluster(TIGHT, { instances: 3, storage: { size: "2Gi", storageClass: "limited" } });
    await awaitHealthy(TIGHT, { deadlineMs: WHOLE_MS });
  }, WHOLE_MS);
  afterAll(() => deleteCluster(TIGHT), 150_000);

  const storageOf = async (): Promise<string> => {
    const conditions = (await readCluster(TIGHT))?.status?.conditions ?? [];
    return conditions.find(({ type }) => type === "StorageHealthy")?.reason ?? "unknown";
  };

  scenario(
    "the cluster fails over and reports the full volume, and the member rejoins once space is freed",
    () =>
      writingTo({ ref: TIGHT, copies: 3 }, async (writers) => {
        const start = await awaitHealthy(TIGHT, { deadlineMs: WHOLE_MS });
        const full = await primaryPod(TIGHT);
        const at = Date.now();
        try {
          await fillVolume(full, "/data");
          await awaitNewTerm(start);
          await writers.awaitOk(Date.now(), 30_000);
          await waitFor("the condition StorageHealthy", { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
            const reason = await storageOf();
            return reason === "Full" ? { value: undefined } : `its reason is ${reason}`;
          });
        } finally {
          await emptyVolume(full, "/data");
        }
        await awaitHealthy(TIGHT, { deadlineMs: WHOLE_MS });
        noteGap("disk full", writers, at);
      }),
    TIGHT,
  );
});
