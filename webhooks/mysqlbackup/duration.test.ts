import { expect, test } from "vitest";
import {
  buildRetailCluster,
  buildSampleResource,
  createFakeReader,
  getAdmissionMessages,
} from "../../test/samples/webhookResources";
import { backupAdmission } from "./admission";

test.each([
  ["states the copy time from a replica", {}, {}, [/copies up to 1Ti, about 5 h at 64Mi\/s/]],
  ["states the copy time from the primary", { from: "primary" }, {}, [/about 9 h at 32Mi\/s/]],
  ["uses the cluster's rate limit", {}, { rateLimit: "512Mi" }, [/about 34 min at 512Mi\/s/]],
  [
    "warns about a deadline that is too short",
    { deadline: "2h" },
    {},
    [/may exceed its deadline of 2h/, /about 5 h/],
  ],
  ["says nothing about a short copy", {}, { rateLimit: "4Gi" }, []],
  ["says nothing about a snapshot", { method: "snapshot" }, {}, []],
])("the admission of a 1 TiB backup %s", async (_, spec, settings, expected) => {
  const cluster = {
    ...buildRetailCluster({ storage: { size: "2Ti" }, backup: { stores: [{ name: "main" }], ...settings } }),
    status: { primary: "shop-0", members: [{ name: "shop-0", disk: { free: "1Ti", total: "2Ti" } }] },
  };
  const backup = buildSampleResource({ kind: "MySQLBackup", spec: { cluster: "shop", ...spec } });
  expect(await getAdmissionMessages(backupAdmission, backup, { reader: createFakeReader(cluster) })).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});
