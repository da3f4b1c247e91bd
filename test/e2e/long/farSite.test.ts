/**
 * Simulates separate Kubernetes clusters. A replica cluster knows only its source's ID, plus either an
 * address and a Secret, or a backup store.
 */
import { load } from "js-yaml";
import { afterAll, beforeAll, expect } from "vitest";
import { applyManifests } from "../../../sandbox/kube";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { waitFor } from "../../../testkit/waits";
import { backUp, countOf, deleteBackup, makeClaim, query } from "../backups";
import { leaderOf, patchSpec } from "../members";
import { NAMESPACE, scenario, WHOLE_MS } from "../shop";
import { awaitFollowing, changeWriter, done, lose, siteOf, typed, writingToBoth } from "../sites";

const [HERE, THERE, VAULT] = ["here", "there", "vault"].map((name) => ({ namespace: NAMESPACE, name }));
const STORES = [{ name: "shared", pvc: { claimName: "far-store" } }];

const idOf = async (ref: ClusterRef) => (await readCluster(ref))?.status?.clusterId;

/** Creates the cluster's link Secret as documented, and returns the `replicaOf` value that refers to it. */
async function linkTo(ref: ClusterRef) {
  const secret = load(await done(ref, "link")) as { metadata: { name: string } };
  await applyManifests([{ ...secret, metadata: { ...secret.metadata, namespace: NAMESPACE } }]);
  const endpoints = [{ host: `${ref.name}-primary.${NAMESPACE}.svc` }];
  return { clusterId: await idOf(ref), endpoints, secretName: secret.metadata.name };
}

const hasNotes = (ref: ClusterRef, count: number): Promise<void> =>
  waitFor(`${ref.name} to have ${count} notes`, { deadlineMs: 60_000 }, async () => {
    const has = await countOf(ref, "notes");
    return has === count ? { value: undefined } : `it has ${has}`;
  });

beforeAll(async () => {
  await ensureNamespace(NAMESPACE);
  await makeClaim("far-store");
  await applyCluster(HERE, { instances: 1, backup: { stores: STORES, archive: { interval: "5s" } } });
  await awaitHealthy(HERE, { deadlineMs: WHOLE_MS, instances: 1 });
  await query(HERE, "CREATE TABLE notes (id INT PRIMARY KEY)");
  await applyCluster(THERE, { instances: 1, replicaOf: await linkTo(HERE) });
  await awaitFollowing(THERE);
  await patchSpec(HERE, { replicaOf: await linkTo(THERE) });
}, 600_000);
afterAll(async () => {
  await deleteBackup("far-first").catch(() => undefined);
  await Promise.all([HERE, THERE, VAULT].map((ref) => deleteCluster(ref)));
}, 300_000);

scenario(
  "promote on one side alone switches to a remote site, and back again",
  async () => {
    expect((await typed(THERE, "promote", "--forced")).said).toContain(
      "Use a planned promotion, which loses no data",
    );
    await writingToBoth(
      [
        [HERE, 1],
        [THERE, 1],
      ],
      async (writers) => {
        await changeWriter("switchover to a remote site", { from: HERE, to: THERE, writers });
        await changeWriter("failback from a remote site", { from: THERE, to: HERE, writers });
      },
    );
    expect(await siteOf(HERE)).toMatchObject({ state: "Writing" });
    // There were exactly two switchovers: a request that was already granted is not repeated.
    expect((await leaderOf(HERE)).site?.epoch).toBe(2);
  },
  THERE,
);

scenario(
  "a replica cluster replicates from the archive alone and reports its lag",
  async () => {
    await backUp("far-first", { cluster: HERE.name });
    await query(HERE, "INSERT INTO notes VALUES (1)");
    const replicaOf = { clusterId: await idOf(HERE), store: "shared" };
    await applyCluster(VAULT, {
      instances: 1,
      backup: { stores: STORES, archive: { enabled: false } },
      replicaOf,
    });
    await awaitFollowing(VAULT);
    await query(HERE, "INSERT INTO notes VALUES (2)");
    await hasNotes(VAULT, 2);
    expect(await done(VAULT, "status")).toContain("Replicating from the binary log archive");
    await expect
      .poll(() => done(VAULT, "status"), { timeout: 60_000, interval: 1_000 })
      .toMatch(/Following, \d+ms behind: Replicating from the binary log archive\. This cluster has/);
  },
  VAULT,
);

scenario(
  "a returning remote site detects the forced promotion, discards unreplicated rows and becomes a replica",
  async () => {
    await lose(HERE, THERE, () => query(HERE, "INSERT INTO notes VALUES (3)"));
    await done(VAULT, "promote", "--forced", "--accept-data-loss");
    await query(VAULT, "INSERT INTO notes VALUES (9)");
    await query(THERE, "INSERT INTO notes VALUES (4), (5)");
    await done(HERE, "start");
    await awaitFollowing(HERE);
    await hasNotes(HERE, 4);
    expect((await siteOf(HERE))?.givenUp).toMatch(/^1 transaction /);
    await done(HERE, "promote");
    await query(HERE, "INSERT INTO notes VALUES (3)");
    await hasNotes(THERE, 5);
  },
  HERE,
);
