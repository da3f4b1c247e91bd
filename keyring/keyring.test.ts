import { cp, mkdtemp, mkdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { KeyringKeeper } from "./keeper";
import { formatKeyring, NO_KEYS, parseKeyring, readyFor, withNextKeys, type Keyring } from "./keys";
import { KeyringClosed, parseSealed, seal, unseal, userKey } from "./sealed";

const A = "11111111-1111-4111-8111-111111111111";
const B = "22222222-2222-4222-8222-222222222222";

const names = ({ elements }: Keyring): string[] => elements.map(({ data_id }) => data_id).sort();
const dataOf = ({ elements }: Keyring, name: string): string | undefined =>
  elements.find(({ data_id }) => data_id === name)?.data;

describe("master keys", () => {
  const first = readyFor(NO_KEYS, A);

  test("a new server gets a tablespace key, a binary log key and a pointer to that key", () => {
    expect(names(first)).toEqual([
      `INNODBKey-${A}-1`,
      `MySQLReplicationKey_${A}`,
      `MySQLReplicationKey_${A}_1`,
    ]);
    expect(dataOf(first, `MySQLReplicationKey_${A}`)).toBe("01000000000000000000000000000000");
    expect(dataOf(first, `INNODBKey-${A}-1`)).toMatch(/^[0-9A-F]{64}$/);
  });

  test("a complete keyring is unchanged, and a new server UUID keeps the previous keys", () => {
    expect(readyFor(first, A)).toBe(first);
    expect(names(readyFor(first, B))).toEqual(expect.arrayContaining([...names(first), `INNODBKey-${B}-1`]));
  });

  test("a rotation adds the next keys and selects the new binary log key", () => {
    const next = withNextKeys(first, A);
    expect(names(next)).toEqual(expect.arrayContaining([`INNODBKey-${A}-2`, `MySQLReplicationKey_${A}_2`]));
    expect(dataOf(next, `MySQLReplicationKey_${A}`)).toBe("02000000000000000000000000000000");
    expect(dataOf(next, `INNODBKey-${A}-1`)).toBe(dataOf(first, `INNODBKey-${A}-1`));
  });

  test("InnoDB key numbers continue under a new server UUID", () => {
    const moved = readyFor(withNextKeys(first, A), B);
    expect(names(withNextKeys(moved, B))).toEqual(
      expect.arrayContaining([`INNODBKey-${B}-2`, `INNODBKey-${B}-3`]),
    );
  });

  test("failed rotations under a previous server UUID leave no gaps in the key numbers", () => {
    const failed = withNextKeys(withNextKeys(withNextKeys(first, A), A), A);
    const all = [1, 2, 3, 4, 5].map((number) => `INNODBKey-${B}-${number}`);
    expect(names(withNextKeys(readyFor(failed, B), B))).toEqual(expect.arrayContaining(all));
  });

  test.each([
    "{",
    "null",
    '{"version":"1.0"}',
    '{"version":"1.0","elements":[null]}',
    '{"version":"1.0","elements":[{"data_id":"INNODBKey-1"}]}',
    '{"version":"1.0","elements":[{"data_id":"INNODBKey-1","data":"0x"}]}',
  ])("reports a corrupt keyring without quoting its content: %s", (content) =>
    expect(() => parseKeyring(content)).toThrow(
      /^the keyring is corrupt: it is not in the format of \S+ component_keyring_file$/,
    ),
  );

  test("removes the markers of an interrupted rotation, which mysqld could not resume", () => {
    const note = { user: "", data_type: "AES", data: "02000000000000000000000000000000", extension: [] };
    const begun = {
      ...first,
      elements: [...first.elements, { ...note, data_id: `MySQLReplicationKey_${A}_new` }],
    };
    expect(names(readyFor(begun, A))).toEqual(names(first));
  });
});

describe("the user's key", () => {
  const key = userKey(Buffer.from("a key of some length"), "key of Secret s");

  test("ignores a trailing line break and rejects a short key", () => {
    expect(userKey(Buffer.from("a key of some length\r\n"), "")).toEqual(key);
    expect(() => userKey(Buffer.from("short\n"), "key of Secret s")).toThrow(
      "key of Secret s has 5 bytes, but needs at least 16. Use a longer key",
    );
  });

  test("unseals only with the same key, and detects tampering", async () => {
    const sealed = await seal("content", key);
    expect(JSON.stringify(sealed)).not.toContain("content");
    expect(await unseal(sealed, key)).toBe("content");
    expect(await unseal(sealed, Buffer.from("another key of some length"))).toBeUndefined();
    const changed = { ...sealed, data: sealed.data.replace(/^../, (two) => (two === "00" ? "11" : "00")) };
    await expect(unseal(changed, key)).rejects.toThrow();
    await expect(unseal({ ...sealed, tag: sealed.tag.slice(0, 8) }, key)).rejects.toThrow();
    expect(() => parseSealed("{}", "f")).toThrow(KeyringClosed);
  });
});

describe("a member's keyring", () => {
  let folder: string;
  let keeper: KeyringKeeper;
  let rotation: string | undefined;
  const path = (...parts: string[]): string => join(folder, ...parts);
  const give = (name: "current" | "former", key: string): Promise<void> =>
    writeFile(path("secret", name), key);
  const held = async (): Promise<Keyring> => parseKeyring(await readFile(path("memory/keyring"), "utf8"));
  const newPod = (): Promise<void> => rm(path("memory"), { recursive: true });

  beforeEach(async () => {
    rotation = undefined;
    folder = await mkdtemp(join(tmpdir(), "keyring-"));
    for (const name of ["data", "secret", "plugins"]) await mkdir(path(name));
    await writeFile(path("plugins/component_keyring_file.so"), "");
    const help = `basedir  ${folder}/\nplugin-dir  ${folder}/plugins/`;
    await writeFile(path("mysqld"), `#!/bin/sh\nprintf '${help.replaceAll("\n", "\\n")}\\n'\n`, {
      mode: 0o755,
    });
    await give("current", "the first key of all");
    keeper = new KeyringKeeper({
      datadir: path("data"),
      command: [path("mysqld"), "--leading"],
      encryption: {
        secretName: "vault",
        key: "key",
        secret: path("secret"),
        folder: path("memory"),
        rotation: () => rotation,
        beside: [path("beside"), path("nowhere")],
      },
    });
  });
  afterEach(() => rm(folder, { recursive: true }));

  test("starts mysqld from the memory-backed folder with a read-only keyring", async () => {
    const program = await keeper.prepare();
    expect(program.command).toEqual([path("memory/bin/mysqld"), "--leading"]);
    expect(program.options).toEqual({ basedir: `${folder}/`, plugin_dir: path("memory/plugins") });
    await expect(writeFile(path("memory/keyring.backup"), "")).rejects.toThrow("ENOENT");
    expect((await stat(path("memory/keyring"))).mode & 0o777).toBe(0o600);
  });

  test("a recreated pod has the same keys, which the volume does not reveal", async () => {
    await keeper.prepare();
    const before = await held();
    await newPod();
    await keeper.prepare();
    expect(await held()).toEqual(before);
    const onVolume = await readFile(path("data/keyring.sealed"), "utf8");
    for (const { data } of before.elements) expect(onVolume.toUpperCase()).not.toContain(data);
  });

  test("reseals a running member after a key change, and reports the remedy for an offline member", async () => {
    await keeper.prepare();
    const { closedBy } = keeper.state;
    const text = formatKeyring(await held());
    await give("current", "the second key of all");
    await keeper.followSecret();
    expect(keeper.state.closedBy).not.toBe(closedBy);
    await newPod();
    await give("current", "the first key of all");
    await expect(keeper.prepare()).rejects.toThrow(
      "key of Secret vault is not the key that this data was encrypted with. Restore the original key, or add it to the Secret as key.former",
    );
    await give("former", "the second key of all");
    await keeper.prepare();
    expect(formatKeyring(await held())).toBe(text);
    expect(keeper.state.closedBy).toBe(closedBy);
  });

  test.each(["a running member", "a member that was offline"])(
    "also reseals the other data directories of %s",
    async (who) => {
      await keeper.prepare();
      await mkdir(path("beside"));
      await cp(path("data/keyring.sealed"), path("beside/keyring.sealed"));
      await give("current", "the second key of all");
      if (who === "a running member") await keeper.followSecret();
      else {
        await give("former", "the first key of all");
        await newPod();
        await keeper.prepare();
      }
      const sealed = parseSealed(await readFile(path("beside/keyring.sealed"), "utf8"), "");
      expect(await unseal(sealed, Buffer.from("the second key of all"))).toBe(formatKeyring(await held()));
    },
  );

  test("logs saved from discarded data stay readable", async () => {
    await keeper.prepare();
    const name = names(await held()).find((one) => /^MySQLReplicationKey_.*_1$/.test(one)) ?? "";
    const key = (await keeper.logKeys())(name);
    await rename(path("data"), path("old"));
    await mkdir(path("data"));
    await keeper.prepare();
    expect((await keeper.logKeys())(name)).toBeUndefined();
    await keeper.keepLogKeysOf(path("old"));
    expect((await keeper.logKeys())(name)).toEqual(key);
  });

  test("reports a missing Secret, and can restart in the same pod but not in a new one", async () => {
    await keeper.prepare();
    await rm(path("secret/current"));
    await keeper.followSecret();
    expect(keeper.state.problem).toBe("Secret vault is missing or has no entry named key");
    await keeper.prepare();
    await newPod();
    await expect(keeper.prepare()).rejects.toThrow(
      "Secret vault is missing or has no entry named key. Restore the original key",
    );
  });

  test("does not start on encrypted data without its sealed keyring", async () => {
    const head = Buffer.alloc(64);
    head.writeUInt32BE(1 << 13, 54);
    await writeFile(path("data/mysql.ibd"), head);
    await expect(keeper.prepare()).rejects.toThrow(/keyring.sealed is missing/);
  });

  test("generates new master keys once, at the first start after the request", async () => {
    await keeper.prepare();
    const before = names(await held()).length;
    rotation = "2026-01-01T00:00:00Z";
    expect(await keeper.isToRotate()).toBe(true);
    await keeper.prepare();
    expect(names(await held())).toHaveLength(before + 2);
    await keeper.rotated();
    expect(keeper.state.rotation).toBe(rotation);
    expect(await keeper.isToRotate()).toBe(false);
    await keeper.prepare();
    expect(names(await held())).toHaveLength(before + 2);
    // Simulate data restored into a cluster that has never requested a rotation.
    rotation = undefined;
    expect(await keeper.isToRotate()).toBe(false);
    await keeper.prepare();
    expect(names(await held())).toHaveLength(before + 2);
  });
});
