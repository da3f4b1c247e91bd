/** Tests the behaviour shared by all kinds that refer to a cluster. */
import { describe, expect, test } from "vitest";
import { ADMISSIONS } from "../../testkit/controller/admissions";
import { deaf, platformCluster, said, sample, shopCluster, world } from "./sample";

const LEAST = [
  { kind: "MySQLUser", spec: { cluster: "shop" } },
  { kind: "MySQLDatabase", spec: { cluster: "shop" } },
  { kind: "MySQLBackup", spec: { cluster: "shop", method: "clone" } },
  { kind: "MySQLBackupSchedule", spec: { cluster: "shop", schedule: "30 2 * * *", template: {} } },
  { kind: "MySQLRestore", spec: { cluster: "shop", backup: "nightly", confirm: "shop" } },
] as const;

const main = { backup: { stores: [{ name: "main" }] } };
const nightly = sample({ kind: "MySQLBackup", metadata: { name: "nightly" }, spec: { cluster: "shop" } });
const whole = world(shopCluster(main), nightly);

const told = async (...args: Parameters<typeof said>): Promise<string[]> =>
  (await said(...args)).filter((line) => !line.startsWith("plan: "));

describe.each(LEAST)("$kind", ({ kind, spec }) => {
  const admission = ADMISSIONS[kind];
  const next = sample({ kind, spec });
  const elsewhere = sample({ kind, spec: { ...spec, clusterNamespace: "platform" } });

  test("accepts a valid resource without advice", async () => {
    expect(await told(admission, next, { reader: whole })).toEqual([]);
  });

  test("rejects a resource from a namespace that the cluster does not allow", async () => {
    const text =
      "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.";
    const answer = (...admitted: string[]) =>
      said(admission, elsewhere, { reader: world(platformCluster(admitted), nightly) });
    expect(await answer()).toContain(text);
    expect(await answer("sales")).toContain(text);
    expect(await answer("retail")).not.toContain(text);
    expect(await answer("*")).not.toContain(text);
  });

  test("warns if the cluster does not exist", async () => {
    expect(await told(admission, next, { reader: world(nightly) })).toEqual([
      "advice: cluster shop does not exist. Porpoise will wait until it is created.",
    ]);
    expect(await told(admission, elsewhere, { reader: world(nightly) })).toEqual([
      "advice: cluster platform/shop does not exist. Porpoise will wait until it is created.",
    ]);
  });

  test("neither rejects nor warns if the cluster cannot be read", async () => {
    expect(await told(admission, next, { reader: deaf })).toEqual([]);
    expect(await told(admission, elsewhere, { reader: deaf })).toEqual([]);
  });

  test("accepts metadata-only updates and updates during deletion", async () => {
    const labelled = sample({ kind, spec: { ...spec }, metadata: { labels: { team: "shop" } } });
    expect(await admission.review(labelled, next, world())).toEqual([]);
    const leaving = sample({
      kind,
      spec: { ...spec, clusterNamespace: "platform" },
      metadata: { deletionTimestamp: "2026-11-21T00:00:00Z" },
    });
    expect(await admission.review(leaving, next, world(platformCluster([])))).toEqual([]);
  });
});
