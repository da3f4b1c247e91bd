/**
 * Tests docs/disaster-recovery.md, "Forced promotion after losing a site", for a site whose MySQLCluster was
 * deleted but whose volumes remain.
 */
import { afterAll, expect } from "vitest";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { awaitHealthy, type ClusterRef } from "../../../testkit/cluster/read";
import { waitFor } from "../../../testkit/waits";
import { countOf, query } from "../backups";
import { scenario, WHOLE_MS } from "../shop";
import { awaitFollowing, done, EAST, removeBothSites, replicaOf, siteOf, WEST } from "../sites";

const specBeside = (other: ClusterRef) => ({ instances: 1, allowedNamespaces: [other.namespace] });
const applyReplica = (ref: ClusterRef, source: ClusterRef): Promise<void> =>
  applyCluster(ref, { ...specBeside(source), replicaOf: replicaOf(source) });

const awaitNotes = (ref: ClusterRef, count: number): Promise<void> =>
  waitFor(`${ref.name} to have ${count} notes`, { deadlineMs: 60_000 }, async () => {
    const found = await countOf(ref, "notes");
    return found === count ? { value: undefined } : `it has ${found}`;
  });

afterAll(removeBothSites, 300_000);

scenario(
  "a lost site that is re-created on its volumes accepts no write and becomes a replica",
  async () => {
    await applyCluster(EAST, specBeside(WEST));
    await awaitHealthy(EAST, { deadlineMs: 2 * WHOLE_MS, instances: 1 });
    await query(EAST, "CREATE TABLE notes (id INT PRIMARY KEY)");
    await query(EAST, "INSERT INTO notes VALUES (1)");
    await applyReplica(WEST, EAST);
    await awaitFollowing(WEST, 2 * WHOLE_MS);

    await deleteCluster(EAST);
    await done(WEST, "promote", "--forced", "--accept-data-loss");
    await query(WEST, "INSERT INTO notes VALUES (2)");
    await applyReplica(EAST, WEST);
    let accepted = 0;
    await waitFor("east to follow west", { deadlineMs: 2 * WHOLE_MS, everyMs: 250 }, async () => {
      accepted += await query(EAST, "REPLACE INTO notes VALUES (99)").then(
        () => 1,
        () => 0,
      );
      const status = await siteOf(EAST);
      return accepted > 0 || status?.state === "Following"
        ? { value: undefined }
        : JSON.stringify(status ?? {});
    });
    expect(accepted).toBe(0);
    await expect(query(EAST, "INSERT INTO notes VALUES (99)")).rejects.toThrow(/read-only/);
    await awaitNotes(EAST, 2);
  },
  EAST,
);

scenario(
  "the writer, re-created from its outdated replica manifest, opens once the other site confirms it",
  async () => {
    await deleteCluster(WEST);
    await applyReplica(WEST, EAST);
    await waitFor("west to be the writer", { deadlineMs: 2 * WHOLE_MS, everyMs: 500 }, async () => {
      const status = await siteOf(WEST);
      return status?.state === "Writing" ? { value: undefined } : JSON.stringify(status ?? {});
    });
    await query(WEST, "INSERT INTO notes VALUES (3)");
    await awaitNotes(EAST, 3);
  },
  WEST,
);
