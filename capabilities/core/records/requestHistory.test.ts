/** Tests operations, backups and restores that return from Git with only a name and a spec. */
import { describe, expect, test } from "vitest";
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
  async function finishStop(metadata: object, harness = new OperationTestHarness()) {
    await harness.createReadyCluster();
    harness.createOperation("stop", { type: "stop" });
    const manifest = withMetadata(harness.getOperation("stop")!, metadata);
    harness.kube.put(manifest);
    harness.forgeStatus("stop", { phase: "Succeeded" });
    await harness.sweep();
    const reapply = async (spec: object = {}) => {
      const returned = { ...withMetadata(manifest, { uid: "another" }), spec: { ...manifest.spec, ...spec } };
      harness.kube.put(returned);
      harness.restartController();
      await harness.sweep();
      await harness.reconcile();
      return { isStopped: harness.cluster().spec.stopped === true, ...harness.status("stop") };
    };
    return { harness, manifest, reapply };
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
    const harness = new OperationTestHarness();
    const create = harness.kube.create.bind(harness.kube);
    harness.kube.create = (object) =>
      HISTORY.endsWith(object.metadata.name)
        ? Promise.reject(new KubeError(403, "create", "exceeded quota"))
        : create(object);
    const { reapply } = await finishStop(FLUX, harness);
    expect(harness.getOperation("stop")?.metadata.annotations?.["porpoise.dev/record"]).toContain(
      "Succeeded",
    );
    harness.kube.create = create;
    await harness.sweep();
    expect(await reapply()).toMatchObject({ isStopped: false });
  });
});

test.each([
  [1, "Failed"],
  [10, "Running"],
])(
  "a stop that Git applies %i min after a restored cluster with no history is %s",
  async (minutes, phase) => {
    const harness = new OperationTestHarness();
    await harness.createReadyCluster();
    const creationTimestamp = new Date(harness.nowMs - minutes * 60_000).toISOString();
    const cluster = withMetadata(harness.cluster(), { creationTimestamp });
    const restored = { ...cluster, spec: { ...cluster.spec, bootstrap: { restore: { backup: "nightly" } } } };
    harness.kube.put(restored);
    harness.createOperation("stop", { type: "stop" });
    harness.kube.put(withMetadata(harness.getOperation("stop")!, FLUX));
    await harness.reconcile();
    expect([harness.status("stop").phase, harness.cluster().spec.stopped === true]).toEqual([
      phase,
      phase === "Running",
    ]);
  },
);

test.each([
  ["retain", /^Succeeded.*not run again/],
  ["delete", /^Failed.*not run again.*data was deleted/],
] as const)(
  "a backup with deletionPolicy %s is not taken again after a prune",
  async (deletionPolicy, expected) => {
    const harness = new BackupTestHarness();
    await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    harness.createBackup("before", { deletionPolicy });
    const manifest = withMetadata(harness.backup("before")!, FLUX);
    const status = { phase: "Succeeded", path: "5e0c/base/x", store: SAMPLE_BACKUP_STORES.stores?.[0] };
    harness.kube.putStatus(manifest, status);
    await harness.sweep();
    harness.kube.put(withMetadata(harness.backup("before")!, { deletionTimestamp: "2026-11-21T12:00:00Z" }));
    await harness.sweep();
    harness.kube.put(withMetadata(manifest, { uid: "another" }));
    await harness.sweep();
    await harness.reconcile();
    expect(harness.describeBackup("before")).toMatch(expected);
  },
);

test("a restore is not started again after a prune, even if Git has concluded it since", async () => {
  const harness = new RestoreTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  harness.createRestore("undo", { backup: "missing" });
  harness.kube.put(withMetadata(harness.getRestore("undo"), FLUX));
  await harness.reconcile();
  harness.createRestore("undo", { backup: "missing", conclude: "accept" });
  harness.kube.put(withMetadata(harness.getRestore("undo"), { ...FLUX, uid: "another" }));
  await harness.reconcile();
  expect(harness.describeRestore("undo")).toMatch(/^Failed.*not run again/);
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
