/** Tests operations, backups and restores that return from Git with only a name and a spec. */
import { describe, expect, test } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { PorpoiseResource } from "../../../api/kinds/object";
import { buildHistoryPatch, type RequestHistory } from "../../../api/wire/requestHistory";
import type { KubeObject } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";

const HISTORY = "ConfigMap retail/porpoise-request-history";
const FLUX = { managedFields: [{ manager: "kustomize-controller" }] };

const withMetadata = <T extends KubeObject>(object: T, metadata: object): T => ({
  ...object,
  metadata: { ...object.metadata, ...metadata },
});

describe("a finished stop operation", () => {
  async function finishStop(metadata: object, w = new OperationTestHarness()) {
    await w.createReadyCluster();
    w.createOperation("stop", { type: "stop" });
    const manifest = withMetadata(w.getOperation("stop")!, metadata);
    w.kube.put(manifest);
    w.forgeStatus("stop", { phase: "Succeeded" });
    await w.sweep();
    const reapply = async (spec: object = {}) => {
      const returned = { ...withMetadata(manifest, { uid: "another" }), spec: { ...manifest.spec, ...spec } };
      w.kube.put(returned);
      w.restartController();
      await w.sweep();
      await w.run();
      return { isStopped: w.cluster().spec.stopped === true, ...w.status("stop") };
    };
    return { w, manifest, reapply };
  }

  test.each([
    ["Flux", FLUX],
    ["Argo CD", { managedFields: [{ manager: "argocd-controller" }] }],
    ["an ApplySet", { labels: { "applyset.kubernetes.io/part-of": "set" } }],
    ["any tool with the run-once annotation", { annotations: { "porpoise.dev/run-once": "true" } }],
  ])("does not run again when it is reapplied by %s", async (_title, metadata) => {
    const { reapply } = await finishStop(metadata);
    expect(await reapply({ ttl: "1d" })).toMatchObject({
      isStopped: false,
      phase: "Succeeded",
      result: expect.stringMatching(/not run again.*use a new name/),
    });
  });

  test.each([
    ["a script re-creates it", { managedFields: [{ manager: "kubectl-client-side-apply" }] }, {}],
    ["it is a hook", { ...FLUX, annotations: { "helm.sh/hook": "pre-upgrade" } }, {}],
    ["it opts out", { ...FLUX, annotations: { "porpoise.dev/run-once": "false" } }, {}],
    ["its spec differs", FLUX, { timeout: "2h" }],
  ])("runs again if %s", async (_title, metadata, spec) => {
    const { reapply } = await finishStop(metadata);
    expect(await reapply(spec)).toMatchObject({ isStopped: true, phase: "Running" });
  });

  test("is annotated although the history cannot be written, and is remembered later", async () => {
    const w = new OperationTestHarness();
    const create = w.kube.create.bind(w.kube);
    w.kube.create = (object) =>
      HISTORY.endsWith(object.metadata.name)
        ? Promise.reject(new KubeError(403, "create", "exceeded quota"))
        : create(object);
    const { reapply } = await finishStop(FLUX, w);
    expect(w.getOperation("stop")?.metadata.annotations?.["porpoise.dev/record"]).toContain("Succeeded");
    w.kube.create = create;
    await w.sweep();
    expect(await reapply()).toMatchObject({ isStopped: false });
  });
});

test.each([
  [1, "Failed"],
  [10, "Running"],
])(
  "a stop that Git applies %i min after a restored cluster with no history is %s",
  async (minutes, phase) => {
    const w = new OperationTestHarness();
    await w.createReadyCluster();
    const creationTimestamp = new Date(w.nowMs - minutes * 60_000).toISOString();
    const cluster = withMetadata(w.cluster(), { creationTimestamp });
    const restored = { ...cluster, spec: { ...cluster.spec, bootstrap: { restore: { backup: "nightly" } } } };
    w.kube.put(restored);
    w.createOperation("stop", { type: "stop" });
    w.kube.put(withMetadata(w.getOperation("stop")!, FLUX));
    await w.run();
    expect([w.status("stop").phase, w.cluster().spec.stopped === true]).toEqual([phase, phase === "Running"]);
  },
);

test.each([
  ["retain", /^Succeeded.*not run again/],
  ["delete", /^Failed.*not run again.*data was deleted/],
] as const)(
  "a backup with deletionPolicy %s is not taken again after a prune",
  async (deletionPolicy, expected) => {
    const w = new BackupTestHarness();
    await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    w.createBackup("before", { deletionPolicy });
    const manifest = withMetadata(w.backup("before")!, FLUX);
    const status = { phase: "Succeeded", path: "5e0c/base/x", store: SAMPLE_BACKUP_STORES.stores?.[0] };
    w.kube.put({ ...manifest, status } as MySQLBackup);
    await w.sweep();
    w.kube.put(withMetadata(w.backup("before")!, { deletionTimestamp: "2026-11-21T12:00:00Z" }));
    await w.sweep();
    w.kube.put(withMetadata(manifest, { uid: "another" }));
    await w.sweep();
    await w.run();
    expect(w.describeBackup("before")).toMatch(expected);
  },
);

test("a restore is not started again after a prune, even if Git has concluded it since", async () => {
  const w = new RestoreTestHarness();
  await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  w.createRestore("undo", { backup: "missing" });
  w.kube.put(withMetadata(w.getRestore("undo"), FLUX));
  await w.run();
  w.createRestore("undo", { backup: "missing", conclude: "accept" });
  w.kube.put(withMetadata(w.getRestore("undo"), { ...FLUX, uid: "another" }));
  await w.run();
  expect(w.describeRestore("undo")).toMatch(/^Failed.*not run again/);
});

test("the history keeps the 200 most recently created requests", () => {
  let history: RequestHistory = { data: { damaged: "{" } };
  for (const [second, number] of [...Array(200).keys(), 0, 200].entries()) {
    const name = `request-${number}`;
    const metadata = { name, creationTimestamp: new Date(1_000 * (second + 1)).toISOString() };
    const request = { kind: "MySQLOperation", metadata, spec: {} } as PorpoiseResource;
    const merged = { ...history.data, ...buildHistoryPatch(history, request, { name, uid: name }) };
    history = {
      data: Object.fromEntries(
        Object.entries(merged).flatMap(([key, text]) => (text === null ? [] : [[key, text]])),
      ),
    };
  }
  const entries = Object.values(history.data ?? {});
  expect(entries).toHaveLength(200);
  expect([0, 1, 2].map((number) => entries.join().includes(`"request-${number}"`))).toEqual([
    true,
    false,
    true,
  ]);
});
