/**
 * Switches back and forth between a cluster and its replica cluster in another namespace, while eight clients
 * that know both addresses write.
 */
import { afterAll, beforeAll } from "vitest";
import { awaitHealthy } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { switchTo } from "../members";
import { scenario, WHOLE_MS } from "../shop";
import { noteGap } from "../silence";
import {
  BOTH_SITES,
  changeWriter,
  EAST,
  makeBothSites,
  moveManifests,
  removeBothSites,
  WEST,
  writingToBoth,
} from "../sites";

beforeAll(makeBothSites, 900_000);
afterAll(removeBothSites, 300_000);

scenario(
  "three rounds of site switchover and failback, by operation and by manifest, lose no acknowledged row",
  () =>
    writingToBoth(BOTH_SITES, async (writers) => {
      const planned = Date.now();
      const { primary } = leadershipOf(await awaitHealthy(EAST, { deadlineMs: WHOLE_MS }));
      await switchTo(EAST, primary === "east-0" ? "east-1" : "east-0");
      await writers.awaitOk(Date.now(), 30_000);
      console.log(`switchover: ${noteGap("local switchover with a replica cluster", writers, planned)} ms`);

      for (const round of [1, 2, 3])
        for (const [to, from] of [
          [WEST, EAST],
          [EAST, WEST],
        ] as const) {
          const act = round === 2 ? () => moveManifests(to, from) : undefined;
          await changeWriter(`site switchover to ${to.name}, round ${round}`, { from, to, writers }, act);
        }
    }),
  EAST,
);
