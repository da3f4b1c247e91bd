/** The marks and annotations that earlier releases left on volumes and MySQLClusters keep their meaning. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { readCorruptionRecord } from "../../../agent/mysqld/storage/corruptionRecord";
import { getPathFolder } from "../../../api/kinds/backupFolder";
import { getListedSince } from "../../../api/kinds/listedNamespaces";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { validateRetainedVolumes } from "../../../api/plan/retainedVolumes";
import { readFinalArchiveRecord } from "../../../capabilities/core/cluster/lifecycle/finalArchive";
import { chooseBackupFolder } from "../../../capabilities/core/cluster/lifecycle/identityFolder";
import { backup, clusterId, metadata } from "../../released/87626221/copy.json";
import retained from "../../released/9a3ef729a/retainedVolume.json";

const AT = "2027-01-01T02:30:00.000Z";

test("reads the corruption mark of release 0.5.0", () => {
  expect(readCorruptionRecord(join(__dirname, "../../released/87626221"))).toEqual({
    since: AT,
    tablespaces: [{ space: 7, table: "shop.entry" }, { space: 9 }],
  });
});

test("a copy keeps the backup folder that release 0.5.0 gave it", () => {
  const evidence = { clusterId, formerClusterIds: [], isNew: false };
  expect(chooseBackupFolder({ metadata }, evidence)).toEqual({ folder: getPathFolder(backup) });
});

test("reads since when a cluster of release 0.5.0 has listed each namespace", () => {
  expect(["east", "west"].map((namespace) => getListedSince({ metadata }, namespace))).toEqual([
    undefined,
    AT,
  ]);
});

test("continues a final archive that release 0.5.0 started", () => {
  expect(readFinalArchiveRecord({ metadata })).toEqual({ stage: "archiving", sinceMs: Date.parse(AT) });
});

test.each<[string, MySQLClusterSpec, RegExp]>([
  ["its own manifest", {}, /^\[\]$/],
  ["another restore", { bootstrap: { restore: { backup: "nightly" } } }, /hold other data/],
  ["no encryption", { encryption: undefined }, /are encrypted/],
  ["another series", { version: "8.4" }, /hold data of MySQL 9\.7/],
])("the origin on a volume of release 0.7.0 is compared with %s", (_, change, expected) => {
  const manifest = { metadata: { name: "shop", namespace: "retail" }, spec: { ...retained.spec, ...change } };
  expect(JSON.stringify(validateRetainedVolumes(manifest, { claims: [retained.claim] }))).toMatch(expected);
});
