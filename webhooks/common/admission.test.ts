/** Tests the behaviour shared by all kinds that refer to a cluster. */
import { describe, expect, test } from "vitest";
import { ADMISSION_RULES_BY_KIND } from "../../test/kit/controller/admissions";
import {
  unavailableReader,
  buildPlatformCluster,
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";

const MINIMAL_RESOURCES = [
  { kind: "MySQLUser", spec: { cluster: "shop" } },
  { kind: "MySQLDatabase", spec: { cluster: "shop" } },
  { kind: "MySQLBackup", spec: { cluster: "shop", method: "clone" } },
  { kind: "MySQLBackupSchedule", spec: { cluster: "shop", schedule: "30 2 * * *", template: {} } },
  { kind: "MySQLRestore", spec: { cluster: "shop", backup: "nightly", confirm: "shop" } },
] as const;

const main = { backup: { stores: [{ name: "main" }] } };
const nightly = buildSampleResource({
  kind: "MySQLBackup",
  metadata: { name: "nightly" },
  spec: { cluster: "shop" },
});
const completeReader = createFakeReader(buildRetailCluster(main), nightly);

const reviewWithoutPlan = async (...args: Parameters<typeof getAdmissionMessages>): Promise<string[]> =>
  (await getAdmissionMessages(...args)).filter((line) => !line.startsWith("plan: "));

describe.each(MINIMAL_RESOURCES)("$kind", ({ kind, spec }) => {
  const admission = ADMISSION_RULES_BY_KIND[kind];
  const next = buildSampleResource({ kind, spec });
  const elsewhere = buildSampleResource({ kind, spec: { ...spec, clusterNamespace: "platform" } });

  test("accepts a valid resource without advice", async () => {
    expect(await reviewWithoutPlan(admission, next, { reader: completeReader })).toEqual([]);
  });

  test("rejects a resource from a namespace that the cluster does not allow", async () => {
    const text =
      "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.";
    const admit = (...admitted: string[]) =>
      getAdmissionMessages(admission, elsewhere, {
        reader: createFakeReader(buildPlatformCluster(admitted), nightly),
      });
    expect(await admit()).toContain(text);
    expect(await admit("sales")).toContain(text);
    expect(await admit("retail")).not.toContain(text);
    expect(await admit("*")).not.toContain(text);
  });

  test("warns if the cluster does not exist", async () => {
    expect(await reviewWithoutPlan(admission, next, { reader: createFakeReader(nightly) })).toEqual([
      "advice: cluster shop does not exist. Porpoise will wait until it is created.",
    ]);
    expect(await reviewWithoutPlan(admission, elsewhere, { reader: createFakeReader(nightly) })).toEqual([
      "advice: cluster platform/shop does not exist. Porpoise will wait until it is created.",
    ]);
  });

  test("neither rejects nor warns if the cluster cannot be read", async () => {
    expect(await reviewWithoutPlan(admission, next, { reader: unavailableReader })).toEqual([]);
    expect(await reviewWithoutPlan(admission, elsewhere, { reader: unavailableReader })).toEqual([]);
  });

  test("accepts metadata-only updates and updates during deletion", async () => {
    const labelled = buildSampleResource({ kind, spec: { ...spec }, metadata: { labels: { team: "shop" } } });
    expect(await admission.review(labelled, next, createFakeReader())).toEqual([]);
    const leaving = buildSampleResource({
      kind,
      spec: { ...spec, clusterNamespace: "platform" },
      metadata: { deletionTimestamp: "2026-11-21T00:00:00Z" },
    });
    expect(await admission.review(leaving, next, createFakeReader(buildPlatformCluster([])))).toEqual([]);
  });
});
