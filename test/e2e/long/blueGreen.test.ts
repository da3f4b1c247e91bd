/**
 * Changes immutable settings by promoting a replica cluster: first series and topology, then topology and
 * encryption. The last cluster is then cloned and used as a migration source. Table name case and page size
 * are changed through a logical backup.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { API_VERSION } from "../../../api/kinds/names";
import { seriesImage } from "../../../images/ofSeries";
import { killInPod } from "../../../sandbox/faults";
import { loadTar } from "../../../sandbox/images";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster } from "../../../testkit/cluster/read";
import { primaryPod } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { backUp, countOf, deleteBackup, makeClaim, query } from "../backups";
import { patchSpec } from "../members";
import { NAMESPACE, scenario, WHOLE_MS } from "../shop";
import { awaitFollowing, changeWriter, done, replicaOf, writingToBoth } from "../sites";

const ALL = ["blue", "green", "grey", "copy", "mover", "mixed", "lower"].map((name) => ({
  namespace: NAMESPACE,
  name,
}));
const [BLUE, GREEN, GREY, COPY, MOVER, MIXED, LOWER] = ALL;
const ENCRYPTED = { encryption: { keyring: { secretName: "grey-key" } } };
const whole = (ref: typeof BLUE) =>
  awaitHealthy(ref, { deadlineMs: 2 * WHOLE_MS, instances: ref === GREEN ? 3 : 1 });

beforeAll(async () => {
  await ensureNamespace(NAMESPACE);
  await loadTar(await seriesImage("8.4"));
  const key = { apiVersion: "v1", kind: "Secret", metadata: { name: "grey-key", namespace: NAMESPACE } };
  await applyManifests([{ ...key, stringData: { key: "a key that nobody guesses" } }]);
  await applyCluster(BLUE, { instances: 1, version: "8.4" });
  await whole(BLUE);
  await query(BLUE, "CREATE TABLE notes (id INT PRIMARY KEY)");
  await query(BLUE, "INSERT INTO notes VALUES (1), (2)");
}, 900_000);
afterAll(async () => {
  await deleteBackup("mixed").catch(() => undefined);
  await Promise.all(ALL.map((ref) => deleteCluster(ref)));
}, 300_000);

scenario(
  "a 9.7 group replicates from 8.4 across its own switchover and failover, and is promoted",
  async () => {
    await applyCluster(GREEN, { topology: "group", replicaOf: replicaOf(BLUE) });
    await awaitFollowing(GREEN, 2 * WHOLE_MS);
    await whole(GREEN);
    await writingToBoth(
      [
        [BLUE, 1],
        [GREEN, 3],
      ],
      async (writers) => {
        await done(GREEN, "switchover");
        await killInPod(await primaryPod(GREEN), "mysqld");
        await whole(GREEN);
        await expect(query(GREEN, "INSERT INTO notes VALUES (3)")).rejects.toThrow(/read-only/);
        await changeWriter("from 8.4 to a group of 9.7", { from: BLUE, to: GREEN, writers });
      },
    );
    await deleteCluster(BLUE);
  },
  GREEN,
);

scenario(
  "an encrypted replica cluster of a group is promoted, and the group replicates from it",
  async () => {
    await applyCluster(GREY, { instances: 1, ...ENCRYPTED, replicaOf: replicaOf(GREEN) });
    await awaitFollowing(GREY);
    await writingToBoth(
      [
        [GREEN, 3],
        [GREY, 1],
      ],
      (writers) => changeWriter("from a group to encrypted raft", { from: GREEN, to: GREY, writers }),
    );
    const [table] = await query(GREY, "SHOW CREATE TABLE notes");
    expect(table?.["Create Table"]).toContain("ENCRYPTION='Y'");
    await deleteCluster(GREEN);
  },
  GREY,
);

scenario(
  "a clone is independent of its source, and a migration is verified and promoted",
  async () => {
    const grants = [
      {
        scope: "*.*",
        privileges: ["REPLICATION SLAVE", "SELECT", "LOCK TABLES", "SHOW VIEW", "TRIGGER", "EVENT"],
      },
    ];
    const user = {
      apiVersion: API_VERSION,
      kind: "MySQLUser",
      metadata: { name: "mover", namespace: NAMESPACE },
    };
    await applyManifests([{ ...user, spec: { cluster: GREY.name, grants } }]);
    await kubectl(["-n", NAMESPACE, "wait", "mysqluser/mover", "--for=condition=Ready", "--timeout=60s"]);
    const old = {
      endpoints: [{ host: `grey-primary.${NAMESPACE}.svc` }],
      secretName: "mover-mysql",
      tls: { caSecretName: "mover-mysql" },
      databases: ["app"],
      users: ["mover"],
    };
    await applyCluster(COPY, { instances: 1, ...ENCRYPTED, bootstrap: { clone: replicaOf(GREY) } });
    await applyCluster(MOVER, { instances: 1, ...ENCRYPTED, replicaOf: old });
    await whole(COPY);
    await query(COPY, "INSERT INTO notes VALUES (7), (8)");
    await awaitFollowing(MOVER);
    await query(GREY, "INSERT INTO notes VALUES (3)");
    expect(await done(MOVER, "verify")).toContain("The data is identical on mover-0, the source server");
    await done(MOVER, "promote", "--check");
    await patchSpec(GREY, { readOnly: true });
    await done(MOVER, "promote");
    await query(MOVER, "INSERT INTO notes VALUES (4), (5)");
    expect([await countOf(COPY, "notes"), await countOf(MOVER, "notes")]).toEqual([4, 5]);
    await waitFor("status.replicaOf to be cleared", { deadlineMs: 30_000 }, async () =>
      (await readCluster(MOVER))?.status?.replicaOf ? "it is still set" : { value: undefined },
    );
  },
  MOVER,
);

scenario(
  "a replica cluster bootstrapped from a dump changes table name case and page size",
  async () => {
    await Promise.all([GREY, COPY, MOVER].map((ref) => deleteCluster(ref)));
    await makeClaim("mixed-dumps");
    const backup = {
      stores: [{ name: "disk", pvc: { claimName: "mixed-dumps" } }],
      archive: { enabled: false },
    };
    await applyCluster(MIXED, { instances: 1, backup });
    await whole(MIXED);
    await query(MIXED, "CREATE TABLE Orders (id INT PRIMARY KEY)");
    await query(MIXED, "INSERT INTO Orders VALUES (1)");
    await backUp("mixed", { cluster: MIXED.name, method: "dump" });
    const config = { lower_case_table_names: 1, innodb_page_size: 8192 };
    const bootstrap = { restore: { backup: "mixed" } };
    await applyCluster(LOWER, { instances: 1, config, bootstrap, replicaOf: replicaOf(MIXED) });
    await awaitFollowing(LOWER);
    await query(MIXED, "ALTER TABLE Orders ADD Note TEXT");
    await query(MIXED, "INSERT INTO Orders VALUES (2, 'later')");
    await done(LOWER, "promote");
    await query(LOWER, "INSERT INTO ORDERS VALUES (3, 'here')");
    expect(await countOf(LOWER, "orders")).toBe(3);
    expect(await query(LOWER, "SELECT @@innodb_page_size size")).toEqual([{ size: 8192 }]);
  },
  LOWER,
);
