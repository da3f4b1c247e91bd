/** Tests two instances with a witness and a non-voting read replica. */
import { afterAll, beforeAll, describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { readMembers, readPods, kube, type ClusterRef } from "../../../testkit/cluster/read";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { longestSilence } from "../../../testkit/clients/outage";
import { primaryOf } from "../../../testkit/cluster/view";
import { waitFor } from "../../../testkit/waits";
import type { KubeObject } from "../../../kube/objects";
import { nodeDown, nodeUp } from "../../../sandbox/faults";
import { recordGap } from "../gaps";
import { awaitMembers, leaderOf, patchSpec, rolesOf, votersIn } from "../members";
import { NAMESPACE, OUTAGE_MAX_MS, scenario, WHOLE_MS, writingTo } from "../shop";

const DUO: ClusterRef = { namespace: NAMESPACE, name: "duo" };
const VOTERS = ["duo-0", "duo-1", "duo-witness"];
const ALL = [...VOTERS, "duo-reports-0"];

const poolAddresses = async (): Promise<string[]> => {
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace: NAMESPACE };
  const name = names.poolService("duo", "reports");
  const slice = await kube().get<KubeObject & { endpoints?: { addresses?: string[] }[] }>({ ...ref, name });
  return (slice?.endpoints ?? []).flatMap(({ addresses }) => addresses ?? []);
};

describe("two instances, a witness and a read replica", () => {
  beforeAll(async () => {
    await applyCluster(DUO, { instances: 2, witness: {}, readReplicas: [{ name: "reports" }] });
  });
  afterAll(() => deleteCluster(DUO), 150_000);

  scenario(
    "become Ready with the expected voters, roles and pool endpoints",
    async () => {
      await awaitMembers(DUO, { members: ALL, voters: VOTERS });
      const roles = await rolesOf(DUO);
      expect(Object.values(roles).sort()).toEqual(["learner", "primary", "replica", "witness"]);
      expect(roles).toMatchObject({ "duo-witness": "witness", "duo-reports-0": "learner" });
      const { configuration } = await leaderOf(DUO);
      expect(configuration).toMatchObject({ k: 1 });
      const reports = (await readPods(DUO)).find(({ instance }) => instance === "duo-reports-0");
      await waitFor("the pool's Service", { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
        const found = await poolAddresses();
        return found.join() === reports?.ip
          ? { value: undefined }
          : `its endpoints are: ${found.join() || "none"}`;
      });
    },
    DUO,
  );

  scenario(
    "fail over with the witness's vote when the primary's node is lost, and readmit the old primary",
    () =>
      writingTo({ ref: DUO, copies: 3 }, async (writers) => {
        await awaitMembers(DUO, { members: ALL, voters: VOTERS });
        const before = await leaderOf(DUO);
        const pods = await readPods(DUO);
        const node = pods.find(({ instance }) => instance === before.name)?.node ?? "";
        const others = pods.filter((pod) => pod.node !== node);
        const at = Date.now();
        await nodeDown(node);
        try {
          await waitFor(
            "another primary with the witness",
            { deadlineMs: 60_000, everyMs: 200 },
            async () => {
              const leader = primaryOf({ members: await readMembers(others) });
              if (!leader || leader.term <= before.term) return "there is no new primary";
              const voting = votersIn(leader);
              const left = VOTERS.filter((name) => name !== before.name);
              return voting.join() === left.join() ? { value: undefined } : `voters are ${voting.join(", ")}`;
            },
          );
          await writers.awaitOk(Date.now(), 60_000);
        } finally {
          await nodeUp(node);
        }
        const silence = longestSilence(writers.entries(), { from: at, to: Date.now() });
        console.log(`two and a witness, node lost: write gap ${silence?.ms ?? "?"} ms`);
        recordGap("two and a witness, node lost", silence?.ms ?? NaN);
        expect(silence?.ms).toBeLessThan(2 * OUTAGE_MAX_MS);
        await awaitMembers(DUO, { members: ALL, voters: VOTERS });
      }),
    DUO,
  );

  scenario(
    "drop the read replica when it is removed from the spec",
    async () => {
      await patchSpec(DUO, { readReplicas: null });
      await awaitMembers(DUO, { members: VOTERS, voters: VOTERS });
      expect(await poolAddresses()).toEqual([]);
    },
    DUO,
  );
});
