import { createHash } from "node:crypto";
import { describe, expect, test } from "vitest";
import { buildBackupPath, type BackupManifest } from "../../../api/wire/backups";
import { SAMPLE_BACKUP_MANIFEST } from "../../../test/samples/backupManifest";
import { verifyManifestSignature, computeBackupKeyId, parseBackupKey, signManifest } from "./encryption";
import {
  extractBackupPaths,
  joinObjectKey,
  describeMissingBackupParts,
  formatBackupPartName,
} from "./layout";
import { formatBackupManifest, parseBackupManifest } from "./manifest";
import { describeBackupPathMismatch } from "./pathCheck";
import { findRestoreIncompatibility } from "./restorable";

const UUID = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";
const sha256 = createHash("sha256").digest("hex");
const PATH = buildBackupPath(UUID, new Date("2026-12-21T02:30:00.123Z"), "0f1e2d3c-aaaa");
const MANIFEST_1: BackupManifest = {
  ...SAMPLE_BACKUP_MANIFEST,
  clusterId: UUID,
  gtids: `${UUID}:1-9`,
  dataBytes: 300,
  storedBytes: 30,
  parts: [
    { name: formatBackupPartName(0), bytes: 20, sha256, iv: "0".repeat(32) },
    { name: formatBackupPartName(1), bytes: 10, sha256, iv: "1".repeat(32) },
  ],
};

describe("store layout", () => {
  test("a backup's path contains the cluster ID, start time and MySQLBackup UID", () =>
    expect(PATH).toBe(`${UUID}/base/20261221T023000Z-0f1e2d3c`));

  test("lists only folders with a manifest as backups", () => {
    const keys = ["b/data.0000.tar.zst", "a/manifest.json", "a/data.0000.tar.zst", "c/x/manifest.json"];
    expect(extractBackupPaths([...keys, "manifest.json", "d/old-manifest.json"])).toEqual(["a", "c/x"]);
  });

  test("part names sort in numerical order", () => {
    const names = Array.from({ length: 1_200 }, (_, at) => formatBackupPartName(at));
    expect([...names].sort()).toEqual(names);
  });

  test("reports missing and truncated parts", () => {
    const stored = (bytes: readonly number[]) =>
      bytes.map((each, at) => ({ key: joinObjectKey(PATH, formatBackupPartName(at)), bytes: each }));
    expect(describeMissingBackupParts(PATH, MANIFEST_1, stored([20, 10]))).toEqual([]);
    expect(describeMissingBackupParts(PATH, MANIFEST_1, stored([19]))).toEqual([
      "data.0000.tar.zst has 19 bytes instead of 20",
      "data.0001.tar.zst is missing",
    ]);
  });
});

describe("backup manifest", () => {
  test("round-trips through formatting and parsing", () =>
    expect(parseBackupManifest(PATH, formatBackupManifest(MANIFEST_1))).toEqual(MANIFEST_1));

  test.each<[string, object | string, RegExp]>([
    [
      "invalid JSON, which is not quoted,",
      "root:x:0:0",
      /x is not valid JSON: it was truncated or replaced [^:]+$/,
    ],
    ["a list", "[]", /is not a JSON object/],
    ["a newer format", { format: 2 }, /has format 2, but this release supports format 1/],
    ["no format", { format: undefined }, /has format undefined/],
    ["an invalid GTID set", { gtids: "abc" }, /has "abc" in "gtids", expected a GTID set/],
    ["no parts", { parts: [] }, /has \[\] in "parts"/],
    ["a part without a digest", { parts: [{ name: formatBackupPartName(0), bytes: 1 }] }, /in "parts"/],
    [
      "a missing part",
      { parts: MANIFEST_1.parts.slice(1) },
      /lists part data.0001.\S+ instead of data.0000.\S+/,
    ],
    [
      "a part outside the backup",
      { parts: [{ name: "../x", bytes: 1, sha256 }] },
      /lists part \.\.\/x instead of/,
    ],
    ["an unknown cipher", { encrypted: { cipher: "rot13" } }, /in "encrypted", expected cipher/],
    ["an invalid time", { begunAt: "yesterday" }, /in "begunAt", expected a time/],
  ])("rejects %s and gives the reason", (_, change, reason) => {
    const text = typeof change === "string" ? change : JSON.stringify({ ...MANIFEST_1, ...change });
    expect(() => parseBackupManifest("x", text)).toThrow(reason);
  });

  const withOptions = (options: object) => JSON.stringify({ ...MANIFEST_1, options });

  test.each([
    { lower_case_table_names: "1" },
    { innodb_page_size: "32768" },
    { innodb_data_file_path: "ibdata1:50M;more/ibdata2:1G:autoextend:max:10G" },
    { innodb_data_file_path: "ibdata1:12582912:autoextend" },
  ])("accepts the data format options %j", (options) =>
    expect(parseBackupManifest("x", withOptions(options)).options).toEqual(options),
  );

  test.each([
    ["plugin_load_add", "x.so"],
    ["init_file", "/data/x.sql"],
    ["general-log", "ON"],
    ["toString", "ON"],
    ["lower_case_table_names", "3"],
    ["innodb_page_size", "16384 --init-file=x"],
    ["innodb_data_file_path", "/etc/passwd:12M"],
    ["innodb_data_file_path", "ibdata1:12M;a/../../b:12M"],
    ["innodb_data_file_path", 12],
  ])("rejects the option %s=%s and names it", (name, value) =>
    expect(() => parseBackupManifest("x", withOptions({ [name]: value }))).toThrow(
      new RegExp(`mysqld option "?${name}"?.*restore another backup`),
    ),
  );
});

describe("backup encryption", () => {
  const [key, other] = [parseBackupKey(`${"ab".repeat(32)}\n`), parseBackupKey("cd".repeat(32))];
  const secret = signManifest(MANIFEST_1, key);

  test("rejects an invalid key without quoting it", () => {
    expect(() => parseBackupKey("swordfish")).toThrow("64 hexadecimal digits; got 9 characters");
    expect(() => parseBackupKey("swordfish")).not.toThrow(/swordfish/);
  });

  test("verifies a stored manifest with the correct key", () =>
    expect(() =>
      verifyManifestSignature(PATH, parseBackupManifest(PATH, formatBackupManifest(secret)), key),
    ).not.toThrow());

  test("distinguishes a wrong key, a missing key and an unexpected key", () => {
    expect(() => verifyManifestSignature("x", secret, other)).toThrow(
      `encrypted with key ${computeBackupKeyId(key)}, but the supplied key is`,
    );
    expect(() => verifyManifestSignature("x", secret, undefined)).toThrow("no key was supplied");
    expect(() => verifyManifestSignature("x", MANIFEST_1, key)).toThrow("x is not encrypted");
  });

  test.each<[string, Partial<BackupManifest>]>([
    [
      "a changed part digest",
      { parts: MANIFEST_1.parts.map((part) => ({ ...part, sha256: "0".repeat(64) })) },
    ],
    ["a removed last part", { parts: MANIFEST_1.parts.slice(0, 1) }],
    ["changed GTIDs", { gtids: "" }],
  ])("detects %s in a signed manifest", (_, change) =>
    expect(() => verifyManifestSignature("x", { ...secret, ...change }, key)).toThrow(
      "was modified after it was written",
    ),
  );

  test("detects a backup that was copied over another backup", () => {
    const placed = signManifest({ ...MANIFEST_1, path: PATH }, key);
    const newer = buildBackupPath(UUID, new Date("2026-12-22T02:30:00Z"), "1f1e2d3c-aaaa");
    for (const prefixed of [PATH, `team/shop/${PATH}`, PATH.slice(UUID.length + 1)])
      expect(() => verifyManifestSignature(prefixed, placed, key)).not.toThrow();
    expect(() => verifyManifestSignature(newer, placed, key)).toThrow(
      `${newer} was stored at ${PATH}, so it must have been copied`,
    );
    expect(() => verifyManifestSignature(newer, { ...placed, path: newer }, key)).toThrow(
      "was modified after it was written",
    );
    const { path: _, ...without } = placed;
    expect(() => verifyManifestSignature(newer, without, key)).toThrow("was modified after it was written");
  });

  test.each([
    ["at its original path", PATH, undefined],
    ["at a path chosen by the user", "yearly/2026", undefined],
    ["started hours after its path was chosen", PATH.replace("T0230", "T0001"), undefined],
    ["taken on a node whose clock is behind", PATH.replace("T0230", "T0300"), undefined],
    [
      "copied over a newer backup under a longer prefix",
      `a/${PATH.replace("1221T", "1222T")}`,
      `a/${PATH.replace("1221T", "1222T")} contains an older backup from 2026-12-21T02:30:00Z`,
    ],
    [
      "copied over another cluster's backup",
      PATH.replace("aaaaaaaa", "bbbbbbbb"),
      `${PATH.replace("aaaaaaaa", "bbbbbbbb")} contains a backup of cluster ${UUID}`,
    ],
    [
      "copied over a newer backup",
      PATH.replace("1221T", "1222T"),
      `${PATH.replace("1221T", "1222T")} contains an older backup from 2026-12-21T02:30:00Z`,
    ],
  ])("checks the location of a backup that records no path: %s", (_, at, problem) =>
    expect(describeBackupPathMismatch(at, MANIFEST_1)).toBe(problem),
  );
});

describe("restore compatibility", () => {
  const of = { version: "9.7.4", dataBytes: 2 ** 30 };
  const free = 2 ** 31;
  test.each([
    ["the same version", { version: "9.7.4", freeBytes: free }, undefined],
    ["an older patch", { version: "9.7.3", freeBytes: free }, undefined],
    ["a newer series", { version: "10.2.0", freeBytes: free }, undefined],
    [
      "an older series",
      { version: "8.4.9", freeBytes: free },
      /cannot read data from a newer release series/,
    ],
    [
      "a full volume",
      { version: "9.7.4", freeBytes: 2 ** 30 },
      /needs 1.06 GiB, but the volume has only 1.00 GiB free/,
    ],
  ])("checks a target server with %s", (_, server, reason) => {
    const problem = findRestoreIncompatibility("x", of, server);
    if (reason === undefined) expect(problem).toBeUndefined();
    else expect(problem).toMatch(reason);
  });

  test("allows restoring an 8.0 backup to the next series but not beyond it", () => {
    const problem = (version: string) =>
      findRestoreIncompatibility("x", { ...of, version: "8.0.33" }, { version, freeBytes: free });
    expect(["8.0.33", "8.4.2", "9.7.4"].map(problem)).toEqual([
      undefined,
      undefined,
      "backup x is from MySQL 8.0.33, but the target runs 9.7.4, and an upgrade cannot skip a release series. Restore it into a MySQL 8.4 cluster, then upgrade that cluster",
    ]);
  });
});
