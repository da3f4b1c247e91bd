/** Follows a change of the encryption key through complete reconciles, and into a backup Job. */
import { mkdtemp, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { BackupJobConfig } from "../../../api/wire/backups";
import type { KeyringStatus } from "../../../api/wire/memberStatus";
import { buildSystemSecretValues } from "../../../capabilities/accounts/credentials/secrets";
import { decodeSecretValue, readSecret } from "../../../capabilities/core/cluster/secrets/secrets";
import { computeKeyFingerprint, maskKeyFingerprint } from "../../../lib/keyring/sealed";
import { readKeyForBackup } from "../../../workloads/dataDirectory/encryptionKeyCheck";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../kit/controller/backupHarness";
import { SAMPLE_VOTER_NAMES } from "../../kit/controller/clusterHarness";

const [OLD, NEW] = ["0a".repeat(32), "1b".repeat(32)];
const CHANGED_AT = "2026-11-21T12:00:00Z";
const IN_FILE = {
  encryption: { keyring: { file: "/vault/secrets/keyring" } },
  keyProvider: { annotations: { inject: "true" } },
};
let harness: BackupTestHarness;
let before: KeyringStatus;
let after: KeyringStatus;

beforeEach(async () => {
  harness = new BackupTestHarness();
  before = { closedBy: await computeKeyFingerprint(Buffer.from(OLD)) };
  after = { closedBy: await computeKeyFingerprint(Buffer.from(NEW)), keyChangedAt: CHANGED_AT };
});

function putSecret(key: string): void {
  const metadata = { name: "keyring", namespace: "retail" };
  harness.kube.put({ apiVersion: "v1", kind: "Secret", metadata, data: { key: btoa(`${key}\n`) } } as never);
}

/** Returns the pending members after they have reported these keys. */
async function report(...keyrings: KeyringStatus[]): Promise<readonly string[]> {
  SAMPLE_VOTER_NAMES.forEach((name, at) => harness.agents.updateMember(name, { keyring: keyrings[at] }));
  await harness.reconcileTimes(2);
  const { pending = [] } = harness.cluster().status?.keyRotation ?? {};
  expect(harness.condition("Reconciling").status).toBe(pending.length > 0 ? "True" : "False");
  return pending;
}

test("a rotation shows from the change of the Secret until the last member has confirmed the key", async () => {
  putSecret(OLD);
  await harness.createReadyCluster({ encryption: { keyring: { secretName: "keyring" } } });
  expect(await report(before, before, {})).toEqual([]);
  putSecret(NEW);
  expect(await report(before, before, {})).toEqual(SAMPLE_VOTER_NAMES);
  expect(await report(after, after, {})).toEqual(["shop-2"]);
  expect(harness.condition("Reconciling").message).toContain(
    "shop-2. Keep the previous key in the Secret as key.former",
  );
  expect(await report(after, after, after)).toEqual([]);
  expect(await report({}, after, after)).toEqual([]);
  expect(harness.cluster().status?.keyRotation).toEqual({ changedAt: CHANGED_AT });
});

test("the status advises against a restart while a member refuses the text in the Secret", async () => {
  putSecret(OLD);
  await harness.createReadyCluster({ encryption: { keyring: { secretName: "keyring" } } });
  putSecret("Error: permission denied");
  await report({ ...before, problem: "the Secret holds an error message" }, before, before);
  expect(harness.condition("Reconciling").message).toMatch(/correct the key before any pod restarts\.$/);
  putSecret(NEW);
  await report(before, before, before);
  expect(harness.condition("Reconciling").message).toContain("With both keys in place");
});

test("a rotation of a key file waits for a member that was down while the others switched", async () => {
  await harness.createReadyCluster(IN_FILE);
  expect(await report(before, before, {})).toEqual([]);
  expect(await report(after, after, {})).toEqual(["shop-2"]);
  expect(await report({}, {}, before)).toEqual(["shop-2"]);
  expect(await report(after, after, before)).toEqual(["shop-2"]);
  expect(await report(after, after, after)).toEqual([]);
});

test("a rotation of a key file shows while agents from 0.5.0 have different keys", async () => {
  await harness.createReadyCluster(IN_FILE);
  const undated = { closedBy: after.closedBy };
  expect(await report(undated, before, before)).toEqual(SAMPLE_VOTER_NAMES);
  expect(await report(undated, undated, undated)).toEqual([]);
});

test("a backup Job accepts only the members' key or its successor, and its manifest reveals neither", async () => {
  await harness.createReadyCluster({ ...IN_FILE, backup: SAMPLE_BACKUP_STORES });
  await report(before, before, before);
  harness.createBackup("nightly");
  await harness.reconcileTimes(2);
  const config = harness.jobs()[0]?.spec?.template.metadata?.annotations?.[ANNOTATION.job] ?? "";
  expect(config).not.toContain(before.closedBy);
  const { memberKeys } = JSON.parse(config) as BackupJobConfig;
  const password = decodeSecretValue(
    await readSecret(harness.kube, "retail", "shop-system"),
    "repl-password",
  );
  const folder = await mkdtemp(join(tmpdir(), "key-rotation-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const readInJob = async (key: string, former = ""): Promise<string> => {
    for (const [name, text] of Object.entries({ key, "key.former": former })) {
      await writeFile(join(folder, name), text);
      await utimes(join(folder, name), 1, 1);
    }
    return String(await readKeyForBackup({ file: join(folder, "key") }, memberKeys, password));
  };
  expect(await readInJob(OLD)).toBe(OLD);
  expect(await readInJob(NEW, OLD)).toBe(NEW);
  await expect(readInJob(NEW)).rejects.toThrow("does not hold the key in use");
  await expect(readInJob("Error: permission denied", OLD)).rejects.toThrow("instead of a key");
});

test("a backup Job also gets the members' key if the system Secret is user-managed", async () => {
  const values = buildSystemSecretValues("for-the-agents", "for-replication");
  const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]));
  const metadata = { name: "shop-system", namespace: "retail" };
  harness.kube.put({ apiVersion: "v1", kind: "Secret", metadata, data } as never);
  await harness.createReadyCluster({ ...IN_FILE, backup: SAMPLE_BACKUP_STORES });
  await report(before, before, before);
  harness.createBackup("nightly");
  await harness.reconcileTimes(2);
  const config = harness.jobs()[0]?.spec?.template.metadata?.annotations?.[ANNOTATION.job] ?? "";
  expect(JSON.parse(config)).toMatchObject({
    memberKeys: [maskKeyFingerprint(before.closedBy ?? "", "for-replication")],
  });
});
