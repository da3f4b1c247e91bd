/** Checks which pods get `spec.keyProvider`, across the capabilities that build them. */
import type { V1PodTemplateSpec } from "@kubernetes/client-node";
import { expect, test } from "vitest";
import { listDeclaredMembers } from "../../../api/kinds/members";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { buildArchiverDeployment, buildArchiverRbac } from "../../../capabilities/backup/archive/deployment";
import {
  buildMysqldJob,
  buildStoreOnlyJob,
  locateBackupEncryptionKey,
  mountBackupEncryptionKey,
  type BackupJobInput,
} from "../../../capabilities/backup/jobs/jobs";
import { resolveClusterForGroup } from "../../../capabilities/core/cluster/cluster";
import { buildTrialPod } from "../../../capabilities/core/restarts/preflight/trialPod";
import type { ResolvedSourceCluster } from "../../../capabilities/core/lookups/sourceCluster";
import {
  buildReplicationLinkDeployment,
  buildReplicationLinkSource,
} from "../../../capabilities/failover/sites/linkResources";
import { findKeyProviderWait } from "../../../capabilities/scaling/instances/encryption";
import { buildMemberPodTemplate } from "../../../capabilities/scaling/instances/pod";
import type { Pod } from "../../../lib/kube/objects";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS as settings } from "../../kit/controller/fakes";

const INJECT = "vault.hashicorp.com/agent-inject";
const keyProvider = {
  serviceAccountName: "shop-keys",
  annotations: { [INJECT]: "true" },
  sidecars: [{ name: "provider" }],
  volumes: [{ name: "keys" }],
  volumeMounts: [{ name: "keys", mountPath: "/keys" }],
};
const SECRETS = { encryption: { keyring: { secretName: "a" } }, backup: { encryption: { secretName: "b" } } };
const KEYRING_FILE = { encryption: { keyring: { file: "/keys/keyring" } } };
const BACKUP_FILE = { backup: { encryption: { file: "/keys/backup" } } };
const FILES = { ...KEYRING_FILE, ...BACKUP_FILE, keyProvider };
const store = { location: { s3: { bucket: "shop" } } };
const ARCHIVE = {
  clusterId: "id",
  archiveSettings: { intervalMs: 1, keepMs: 1 } as never,
  resolvedStore: store,
};

function buildPods(spec: MySQLClusterSpec) {
  const cluster = buildSampleCluster({ instances: 2, witness: {}, ...spec });
  const [instance, witness] = ["voter", "witness"].map((kind) => {
    const member = listDeclaredMembers(cluster).find((one) => one.kind === kind)!;
    const own = resolveClusterForGroup(cluster, member.group);
    return buildMemberPodTemplate({ cluster: own, member, options: {}, settings });
  });
  const owner = { apiVersion: "v1", kind: "Owner", name: "owner", uid: "uid" };
  const input = {
    name: "job",
    namespace: "retail",
    labels: {},
    store,
    owner,
    deadlineSeconds: 1,
    config: {},
  };
  const buildJob = (command: BackupJobInput["command"], config = {}, memberPlacement?: object) =>
    buildMysqldJob(
      { ...input, command, config },
      {
        cluster,
        settings,
        memberPlacement,
        resources: { limits: { memory: "2Gi" } },
        dataVolume: { name: "scratch" },
        dataPath: "/scratch",
        secrets: mountBackupEncryptionKey(cluster),
      },
    ).spec!.template;
  const site = { clusterId: "other" } as ResolvedSourceCluster;
  const buildLink = (archive?: typeof store) =>
    buildReplicationLinkDeployment(
      cluster,
      buildReplicationLinkSource({ cluster, clusterId: "id", formerClusterIds: [] }, site, archive),
      settings,
    ).spec!.template;
  return {
    instance,
    witness,
    backup: buildJob("backup", locateBackupEncryptionKey(cluster)),
    restore: buildJob("restore", locateBackupEncryptionKey(cluster), {}),
    clone: buildJob("clone", {}, {}),
    exchange: buildJob("exchange"),
    expiryTimer: buildStoreOnlyJob({ ...input, command: "delete" }, settings, cluster).spec!.template,
    archiver: buildArchiverDeployment({ ...ARCHIVE, cluster }, settings).spec!.template,
    archiveLink: buildLink(store),
    liveLink: buildLink(),
  } satisfies Record<string, V1PodTemplateSpec>;
}

test.each<[string, MySQLClusterSpec, string[]]>([
  ["no key", {}, []],
  ["the keyring's key", KEYRING_FILE, ["instance", "backup", "restore", "clone"]],
  ["the backup key", BACKUP_FILE, ["backup", "restore", "archiver", "archiveLink"]],
])("with %s in a file, only the pods that read the file get the provider", (_, files, readers) => {
  const withSecrets: Record<string, V1PodTemplateSpec> = buildPods(SECRETS);
  for (const [name, pod] of Object.entries(buildPods({ ...SECRETS, keyProvider, ...files }))) {
    if (name === "exchange" || name === "liveLink") expect(JSON.stringify(pod), name).not.toContain("keys");
    else if (!readers.includes(name))
      expect(pod.spec?.initContainers, name).toEqual(withSecrets[name].spec?.initContainers);
    else {
      expect(pod.spec?.initContainers?.at(-1), name).toMatchObject({
        name: "provider",
        restartPolicy: "Always",
      });
      expect(pod.spec?.containers[0].volumeMounts, name).toContainEqual(keyProvider.volumeMounts[0]);
      expect(pod.spec?.serviceAccountName, name).toBe(name === "instance" ? "shop" : "shop-keys");
      expect(pod.spec?.automountServiceAccountToken, name).not.toBe(false);
      expect(JSON.stringify(pod), name).toMatch(/\/keys\/(keyring|backup)/);
    }
  }
});

const STORE_USERS = ["backup", "restore", "archiver", "archiveLink"] as const;

function readBackupKeySource({ metadata }: V1PodTemplateSpec) {
  const config = JSON.parse(metadata?.annotations?.["porpoise.dev/job"] ?? "");
  return (config.archive ?? config).key;
}

test.each(STORE_USERS)("the %s pod of an encrypted cluster derives its backup key by default", (name) => {
  const { encryption } = SECRETS;
  const pod = buildPods({ encryption })[name];
  const { secret: folder, ...source } = readBackupKeySource(pod);
  expect(source).toEqual({ secretName: "a", key: "key" });
  const mount = pod.spec?.containers[0].volumeMounts?.find(({ mountPath }) => mountPath === folder);
  expect(pod.spec?.volumes?.find((one) => one.name === mount?.name)?.secret).toMatchObject({
    secretName: "a",
    items: [
      { key: "key", path: "current" },
      { key: "key.former", path: "former" },
    ],
  });

  const withFile = buildPods({ ...KEYRING_FILE, keyProvider })[name];
  expect(readBackupKeySource(withFile)).toEqual({ file: "/keys/keyring" });
  expect(withFile.spec?.initContainers?.at(-1)?.name).toBe("provider");

  const readWith = (backup: object) => readBackupKeySource(buildPods({ encryption, backup })[name]);
  expect(readWith({ unencrypted: true })).toEqual(readWith({}));
  expect(readWith({})).toBeDefined();
  expect(readWith({ ...SECRETS.backup, unencrypted: true })).toBe("/etc/porpoise/key/key");
});

test("a Job of an encrypted cluster may fill a quarter of its memory with temporary files", () => {
  const backup = { job: { memoryLimit: "8Gi" } };
  const { restore } = buildPods({ encryption: SECRETS.encryption, backup });
  expect(restore.spec?.volumes).toContainEqual({
    name: "keyring",
    emptyDir: { medium: "Memory", sizeLimit: "2Gi" },
  });
});

test("moving the keyring's key to a file restarts the instances, but not the witness", () => {
  const [before, after] = [buildPods(SECRETS), buildPods(FILES)];
  expect(after.instance.metadata?.annotations?.["porpoise.dev/revision"]).not.toBe(
    before.instance.metadata?.annotations?.["porpoise.dev/revision"],
  );
  expect(after.witness).toEqual(before.witness);
  expect(buildPods({ ...FILES, encryption: SECRETS.encryption }).instance).toEqual(before.instance);
  expect(JSON.stringify(after)).not.toMatch(/"secretName":"[ab]?"/);
});

test("asks the Vault Agent Injector for no sidecar in a Job, and for nothing in a trial pod", () => {
  const { instance, archiver, backup } = buildPods(FILES);
  const initOnly = "vault.hashicorp.com/agent-pre-populate-only";
  const values = [instance, archiver, backup].map(({ metadata }) => metadata?.annotations?.[initOnly]);
  expect(values).toEqual([undefined, undefined, "true"]);
  const pod = instance as never;
  expect(buildTrialPod({ current: pod, next: pod }).metadata.annotations).not.toHaveProperty([INJECT]);
});

test("lets the archiver report its state with the provider's ServiceAccount", () => {
  const input = { ...ARCHIVE, cluster: buildSampleCluster(FILES) };
  const objects = buildArchiverRbac(input, buildArchiverDeployment(input, settings), ["pod"]);
  expect(objects).toMatchObject([{ kind: "Role" }, { subjects: [{ name: "shop-keys" }] }]);
});

const running = (name: string) => ({ name, started: true, state: { running: {} } });

type PodState = {
  spec?: MySQLClusterSpec;
  podAgeSeconds?: number;
  isMounted?: true;
  initStatuses?: object[];
};

test.each<[string, PodState, string | undefined]>([
  ["a volume", {}, "waiting for its volumes"],
  [
    "an init container",
    { isMounted: true, initStatuses: [running("provider"), running("injected")] },
    "logs shop-0-0 -c injected",
  ],
  [
    "an image, after its sidecar has started",
    { isMounted: true, initStatuses: [running("provider")] },
    undefined,
  ],
  ["a volume, for a short time", { podAgeSeconds: 30 }, undefined],
  ["a volume, with its key in a Secret", { spec: SECRETS }, undefined],
])("mentions the key provider, if it can be the cause, for a pod that waits for %s", (_, state, expected) => {
  const { spec = FILES, podAgeSeconds = 180, isMounted, initStatuses } = state;
  const conditions = [
    { type: "PodScheduled", status: "True", lastTransitionTime: new Date(0).toISOString() },
    { type: "PodReadyToStartContainers", status: isMounted ? "True" : "False" },
  ];
  const status = { phase: "Pending", conditions, initContainerStatuses: initStatuses };
  const metadata = { name: "shop-0-0" };
  const pod = { spec: buildPods(spec).instance.spec, metadata, status } as unknown as Pod;
  expect(findKeyProviderWait(pod, new Date(1_000 * podAgeSeconds))?.message).toEqual(
    expected && expect.stringContaining(expected),
  );
});
