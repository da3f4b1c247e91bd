/**
 * Two clusters in two namespaces with the same data: one follows the other, and the writes go there and back,
 * under eight writers who know both addresses.
 */
import { afterAll, beforeAll } from "vitest";
import { applyCluster, deleteCluster, deleteNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, type ClusterRef } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { patchSpec, switchTo } from "../members";
import { NAMESPACE, scenario, WHOLE_MS } from "../shop";
import { noteGap } from "../silence";
import { awaitFollowing, changeWriter, replicaOf, writingToBoth } from "../sites";

const EAST: ClusterRef = { namespace: NAMESPACE, name: "east" };
const WEST: ClusterRef = { namespace: `${NAMESPACE}-west`, name: "west" };

beforeAll(async () => {
  await applyCluster(EAST, { instances: 3, allowedNamespaces: [WEST.namespace] });
  await awaitHealthy(EAST, { deadlineMs: 2 * WHOLE_MS });
  const follower = { allowedNamespaces: [EAST.namespace], replicaOf: replicaOf(EAST) };
  await applyCluster(WEST, { instances: 2, witness: {}, ...follower });
  await awaitFollowing(WEST, 2 * WHOLE_MS);
}, 900_000);
afterAll(async () => {
  await deleteCluster(WEST);
  await deleteCluster(EAST);
  await deleteNamespace(WEST.namespace);
}, 300_000);

/** As with manifests in git: it happens when both say so. */
async function moveManifests(to: ClusterRef, from: ClusterRef): Promise<void> {
  await patchSpec(to, { replicaOf: null });
  await patchSpec(from, { replicaOf: replicaOf(to) });
}

scenario(
  "the writes go over and back three times, by operations and by manifests: no acknowledged row is lost",
  () =>
    writingToBoth(
      [
        [EAST, 3],
        [WEST, 2],
      ],
      async (writers) => {
        const planned = Date.now();
        const { primary } = leadershipOf(await awaitHealthy(EAST, { deadlineMs: WHOLE_MS }));
        await switchTo(EAST, primary === "east-0" ? "east-1" : "east-0");
        await writers.awaitOk(Date.now(), 30_000);
        console.log(`switchover: ${noteGap("switchover beside a second site", writers, planned)} ms`);

        for (const round of [1, 2, 3])
          for (const [to, from] of [
            [WEST, EAST],
            [EAST, WEST],
          ] as const) {
            const act = round === 2 ? () => moveManifests(to, from) : undefined;
            await changeWriter(
              `${to.name} takes the writes of both sites, round ${round}`,
              { from, to, writers },
              act,
            );
          }
      },
    ),
  EAST,
);
