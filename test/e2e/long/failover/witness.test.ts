/** Tests two instances with a witness and a non-voting read replica. */
import { afterAll, beforeAll, describe, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import {
  readMemberStatuses,
  readInstancePods,
  getSandboxKubeClient,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { findLongestWriteGap } from "../../../kit/clients/outage";
import { findWritablePrimary } from "../../../kit/cluster/snapshot";
import { waitFor } from "../../../kit/waits";
import type { KubeObject } from "../../../../lib/kube/objects";
import { disconnectNode, reconnectNode } from "../../../../sandbox/faults";
import { recordWriteGap } from "../../support/writeGapResults";
import {
  waitForClusterMembers,
  readPrimaryStatus,
  patchClusterSpec,
  readMemberRoles,
  listVoterNames,
} from "../../support/members";
import {
  E2E_NAMESPACE,
  MAX_WRITE_OUTAGE_MS,
  clusterTest,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";

const DUO: ClusterRef = { namespace: E2E_NAMESPACE, name: "duo" };
const VOTERS = ["duo-0", "duo-1", "duo-witness"];
const ALL = [...VOTERS, "duo-reports-0"];

const poolAddresses = async (): Promise<string[]> => {
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace: E2E_NAMESPACE };
  const name = resourceNames.poolService("duo", "reports");
  const slice = await getSandboxKubeClient().get<KubeObject & { endpoints?: { addresses?: string[] }[] }>({
    ...ref,
    name,
  });
  return (slice?.endpoints ?? []).flatMap(({ addresses }) => addresses ?? []);
};

describe("two instances, a witness and a read replica", () => {
  beforeAll(async () => {
    await applyCluster(DUO, { instances: 2, witness: {}, readReplicas: [{ name: "reports" }] });
  });
  afterAll(() => deleteCluster(DUO), 150_000);

  clusterTest(
    "become Ready with the expected voters, roles and pool endpoints",
    async () => {
      await waitForClusterMembers(DUO, { members: ALL, voters: VOTERS });
      const roles = await readMemberRoles(DUO);
      expect(Object.values(roles).sort()).toEqual(["learner", "primary", "replica", "witness"]);
      expect(roles).toMatchObject({ "duo-witness": "witness", "duo-reports-0": "learner" });
      const { configuration } = await readPrimaryStatus(DUO);
      expect(configuration).toMatchObject({ k: 1 });
      const reports = (await readInstancePods(DUO)).find(({ instance }) => instance === "duo-reports-0");
      await waitFor("the pool's Service", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 }, async () => {
        const found = await poolAddresses();
        return found.join() === reports?.ip
          ? { value: undefined }
          : `its endpoints are: ${found.join() || "none"}`;
      });
    },
    DUO,
  );

  clusterTest(
    "fail over with the witness's vote when the primary's node is lost, and readmit the old primary",
    () =>
      runWithWriters({ ref: DUO, instanceCount: 3 }, async (writers) => {
        await waitForClusterMembers(DUO, { members: ALL, voters: VOTERS });
        const before = await readPrimaryStatus(DUO);
        const pods = await readInstancePods(DUO);
        const node = pods.find(({ instance }) => instance === before.name)?.node ?? "";
        const others = pods.filter((pod) => pod.node !== node);
        const at = Date.now();
        await disconnectNode(node);
        try {
          await waitFor(
            "another primary with the witness",
            { deadlineMs: 60_000, intervalMs: 200 },
            async () => {
              const leader = findWritablePrimary({ members: await readMemberStatuses(others) });
              if (!leader || leader.term <= before.term) return "there is no new primary";
              const voting = listVoterNames(leader);
              const left = VOTERS.filter((name) => name !== before.name);
              return voting.join() === left.join() ? { value: undefined } : `voters are ${voting.join(", ")}`;
            },
          );
          await writers.waitForCommit(Date.now(), 60_000);
        } finally {
          await reconnectNode(node);
        }
        const writeGap = findLongestWriteGap(writers.entries(), { from: at, to: Date.now() });
        console.log(`two and a witness, node lost: write gap ${writeGap?.durationMs ?? "?"} ms`);
        recordWriteGap("two and a witness, node lost", writeGap?.durationMs ?? NaN);
        expect(writeGap?.durationMs).toBeLessThan(2 * MAX_WRITE_OUTAGE_MS);
        await waitForClusterMembers(DUO, { members: ALL, voters: VOTERS });
      }),
    DUO,
  );

  clusterTest(
    "drop the read replica when it is removed from the spec",
    async () => {
      await patchClusterSpec(DUO, { readReplicas: null });
      await waitForClusterMembers(DUO, { members: VOTERS, voters: VOTERS });
      expect(await poolAddresses()).toEqual([]);
    },
    DUO,
  );
});
