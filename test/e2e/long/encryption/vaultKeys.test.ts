/**
 * Runs examples/encryption/vault.yaml and the commands of docs/encryption.md with a real Vault. Each test
 * continues from the previous one.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { loadAll } from "js-yaml";
import { applyManifests, kubectl, kubectlJson } from "../../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { deleteCluster, deleteNamespace, ensureNamespace } from "../../../kit/cluster/create";
import { readCluster, waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { startVault, VAULT_IMAGE, type SandboxVault } from "../../../kit/vault";
import { waitFor } from "../../../kit/waits";
import { readDocCommands } from "../../../samples/docCommands";
import {
  countTableRows,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
  waitForArchiveToReach,
} from "../../support/backups";
import { runInUserShell } from "../../changes/userShell";
import { clusterTest } from "../../support/sharedCluster";

const namespace = "vault-keys";
const SHOP: ClusterRef = { namespace, name: "shop" };
const RESTORED: ClusterRef = { namespace, name: "shop-restored" };
const WAIT = { deadlineMs: RESTORE_TIMEOUT_MS, intervalMs: 2_000 };
const directory = mkdtempSync(join(tmpdir(), "porpoise-manual-"));
const usedKeys: string[] = [];
let vault: SandboxVault;

const run = (...lines: string[]) => runInUserShell([vault.shellSetup, ...lines], { namespace, directory });
const inNamespace = (...args: string[]) => kubectl(["-n", namespace, ...args], { timeoutMs: 180_000 });
const patchSpec = ({ name }: ClusterRef, spec: object) =>
  inNamespace("patch", "mysqlcluster", name, "--type=merge", "-p", JSON.stringify({ spec }));
const waitForHealth = (ref: ClusterRef) => waitForHealthyCluster(ref, { ...WAIT, instances: 1 });
const readSealedKeyring = (pod: string) =>
  inNamespace("exec", pod, "-c", "mysql", "--", "cat", "/data/mysql/keyring.sealed");

async function runDocCommands(mark: string): Promise<void> {
  await run(
    ...readDocCommands(mark, "encryption.md").map((line) => line.replace("=retail", `=${namespace}`)),
  );
  const keys = await run("for key in keyring backup; do vault kv get -field=$key secret/shop; echo; done");
  usedKeys.push(...keys.trim().split("\n"));
}

const waitForStatus = (ref: ClusterRef, text: string, beforeEachCheck?: () => Promise<unknown>) =>
  waitFor(`${ref.name} to report "${text}"`, WAIT, async () => {
    await beforeEachCheck?.();
    const conditions = (await readCluster(ref))?.status?.conditions ?? [];
    const found = conditions.filter(({ message }) => message?.includes(text));
    return found.length > 0
      ? { value: found.map(({ type, status }) => `${type}=${status}`) }
      : JSON.stringify(conditions);
  });

const waitForPhase = (kind: string, phase: string) =>
  waitFor(`all ${kind} to be ${phase}`, WAIT, async () => {
    const { items } = await kubectlJson<{ items: { status?: { phase?: string } }[] }>([
      "-n",
      namespace,
      "get",
      kind,
    ]);
    const others = items.filter(({ status }) => status?.phase !== phase);
    return items.length > 0 && others.length === 0
      ? { value: undefined }
      : JSON.stringify(others.map(({ status }) => status));
  });

async function takeBackup(): Promise<void> {
  await run("kubectl porpoise backup shop --no-wait");
  await waitForPhase("mysqlbackups", "Succeeded");
}

async function changeKeySource(ref: ClusterRef, keyring: object, backup: object): Promise<void> {
  const readUid = () =>
    inNamespace("get", "pod", `${ref.name}-0-0`, "--ignore-not-found", "-o", "jsonpath={.metadata.uid}");
  const before = await readUid();
  await patchSpec(ref, { encryption: { keyring }, backup: { encryption: backup } });
  await waitFor("a new pod", WAIT, async () =>
    [before, ""].includes(await readUid()) ? "no new pod" : { value: undefined },
  );
}

beforeAll(async () => {
  await ensureNamespace(namespace);
  vault = await startVault(namespace);
  await runDocCommands("vault-setup");
  const example = readFileSync(join(CHECKOUT_ROOT, "examples/encryption/vault.yaml"), "utf8")
    .replace("https://vault.example.com:8200", vault.address)
    .replace(/hashicorp\/vault:\S+/, VAULT_IMAGE);
  const [account, config, cluster] = loadAll(example) as { metadata: object; spec: { backup: object } }[];
  const claim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "backups" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "5Gi" } } },
  };
  const stores = [{ name: "disk", pvc: { claimName: "backups" } }];
  const backup = { ...cluster.spec.backup, stores, archive: { interval: "5s" } };
  const spec = { ...cluster.spec, instances: 1, deletion: { volumes: "delete" }, backup };
  await applyManifests(
    [account, config, claim, { ...cluster, spec }].map((one) => ({
      ...one,
      metadata: { ...one.metadata, namespace },
    })),
  );
  await waitForHealth(SHOP);
  await queryPrimary(SHOP, "CREATE TABLE notes (id INT PRIMARY KEY, edits INT DEFAULT 0)");
  await queryPrimary(SHOP, "INSERT INTO notes (id) VALUES (1)");
}, 900_000);

afterAll(async () => {
  rmSync(directory, { recursive: true, force: true });
  await Promise.all([SHOP, RESTORED].map((ref) => deleteCluster(ref, WAIT.deadlineMs)));
  await vault.cleanUp();
  await deleteNamespace(namespace, WAIT.deadlineMs);
}, 900_000);

clusterTest(
  "rotating both keys in Vault restarts nothing, and the next backup restores to a later point in time",
  async () => {
    await takeBackup();
    const readPods = () =>
      inNamespace(
        "get",
        "pod",
        "-l",
        "app.kubernetes.io/component in (instance,archive)",
        "-o",
        "jsonpath={..uid}",
      );
    const [pods, sealed] = [await readPods(), await readSealedKeyring("shop-0-0")];
    await runDocCommands("vault-rotation");
    await waitFor("the keyring to be re-encrypted", WAIT, async () =>
      (await readSealedKeyring("shop-0-0")) === sealed ? "unchanged" : { value: undefined },
    );
    // The archiver uses the new key with its next segment.
    await waitForStatus(SHOP, "a different encryption key", () =>
      queryPrimary(SHOP, "UPDATE notes SET edits = edits + 1"),
    );
    expect(await readPods()).toBe(pods);
    // The remaining tests prove that nothing needs the previous key.
    await run("vault kv patch secret/shop former=");
    await takeBackup();
    await queryPrimary(SHOP, "INSERT INTO notes (id) VALUES (2)");
    await waitForArchiveToReach(SHOP, Date.now());
    expect(await run("kubectl porpoise transactions shop --table=app.notes")).toContain("app.notes");
    await run("kubectl porpoise restore shop --to=latest --table=app.notes --into=recovered --no-wait");
    await waitForPhase("mysqlrestores", "AwaitingConclusion");
    expect(
      await run("kubectl porpoise sql shop --as root -- -Ne 'SELECT MAX(id) FROM recovered.notes'"),
    ).toBe("2\n");
    await run("kubectl porpoise restore shop --conclude=accept --yes --no-wait");
    await waitForPhase("mysqlrestores", "Accepted");
  },
  SHOP,
);

clusterTest(
  "a restart and a restore wait while Vault is sealed, name the key file, and lose nothing",
  async () => {
    await vault.seal();
    await queryPrimary(SHOP, "INSERT INTO notes (id) VALUES (3)");
    await waitForArchiveToReach(SHOP, Date.now());
    await run("kubectl porpoise restore shop --to=latest --into=shop-restored --no-wait");
    await inNamespace("delete", "pod", "shop-0-0", "--wait=false");
    expect(await waitForStatus(SHOP, "key file /keys/keyring is missing or empty")).toContain("Stalled=True");
    await waitForStatus(RESTORED, "waiting for key file /keys/backup");
    await vault.unseal();
    for (const ref of [SHOP, RESTORED]) {
      await waitForHealth(ref);
      expect(await countTableRows(ref, "notes")).toBe(3);
    }
  },
  SHOP,
);

clusterTest(
  "no key appears in an object, an event or a log",
  async () => {
    const kinds = "all,secrets,configmaps,events,pvc,mysqlclusters,mysqlbackups,mysqlrestores,mysqlusers";
    const text = await run(
      `kubectl get ${kinds} -o json`,
      "kubectl logs -l porpoise.dev/cluster --all-containers --tail=-1 --ignore-errors",
      "for pod in $(kubectl -n pepr-system get pods -o name); do kubectl -n pepr-system logs $pod --since=1h; done",
    );
    expect(text).toContain("/keys/keyring");
    expect(new Set(usedKeys).size).toBe(4);
    for (const key of usedKeys)
      for (const form of [key, Buffer.from(key).toString("base64")]) expect(text.includes(form)).toBe(false);
  },
  SHOP,
);

clusterTest(
  "a cluster moves to Secrets, waits if the copy is wrong, moves back to files and clones a replica",
  async () => {
    await deleteCluster(RESTORED);
    const [keyring, backup] = usedKeys.slice(-2);
    const applySecret = (stringData: object) =>
      applyManifests([
        { apiVersion: "v1", kind: "Secret", metadata: { name: "keys", namespace }, stringData },
      ]);
    await applySecret({ keyring: `${keyring}x`, backup });
    const inSecret = (key: string) => ({ file: null, secretName: "keys", key });
    await changeKeySource(SHOP, inSecret("keyring"), inSecret("backup"));
    await waitForStatus(SHOP, "keyring of Secret keys is not the key");
    await applySecret({ keyring, backup });
    await waitForHealth(SHOP);
    expect(await countTableRows(SHOP, "notes")).toBe(3);

    const inFile = (name: string) => ({ file: `/keys/${name}`, secretName: null, key: null });
    await changeKeySource(SHOP, inFile("keyring"), inFile("backup"));
    await inNamespace("delete", "secret", "keys");
    await waitForHealth(SHOP);
    await queryPrimary(SHOP, "INSERT INTO notes (id) VALUES (4)");
    await waitForArchiveToReach(SHOP, Date.now());
    await patchSpec(SHOP, { instances: 3 });
    await waitForHealthyCluster(SHOP, WAIT);
    expect(await run("kubectl porpoise sql shop --replica -- -Ne 'SELECT COUNT(*) FROM app.notes'")).toBe(
      "4\n",
    );
  },
  SHOP,
);
