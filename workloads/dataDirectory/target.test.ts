/** Tests where restored data goes, and that staging a restore leaves the live data alone. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { assertVolumeEmpty, clearStagedRestore, resolveRestoreDestination } from "./target";

let data: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "target-"));
});
afterEach(() => rmSync(data, { recursive: true }));

const write = (name: string): string => {
  const path = join(data, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, "");
  return path;
};

test("clearing a staged restore removes only what an earlier restore left", async () => {
  const target = resolveRestoreDestination({ data, beside: true });
  expect(target.datadir).toBe(join(data, "restore/prepared"));
  const kept = ["mysql/mysql.ibd", "restore/former/mysql.ibd", "agent/state.json"].map(write);
  const left = ["restore/prepared/mysql.ibd", "restore/prepared.json", "restore/prepared.json.tmp"].map(
    write,
  );
  await clearStagedRestore(target);
  expect(left.filter(existsSync)).toEqual([]);
  expect(kept.filter(existsSync)).toEqual(kept);
});

test("accepts an empty volume and rejects one with a member's state", async () => {
  expect(resolveRestoreDestination({ data })).toEqual({
    datadir: join(data, "mysql"),
    markerPath: join(data, "restored.json"),
  });
  await assertVolumeEmpty(data);
  write("agent/state.json");
  await expect(assertVolumeEmpty(data)).rejects.toThrow(/agent already contains data/);
});
