import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { estimateMaxDirectoryBytes, measureDirectoryBytes } from "./hostStats";

test("the directory size estimate grows with the volume's usage and never drops below the last sample", () => {
  const then = { bytes: 200, usedBytes: 5_000 };
  expect([5_000, 5_300, 4_000].map((used) => estimateMaxDirectoryBytes(then, used))).toEqual([200, 500, 200]);
});

test("the directory size includes nested files and does not follow symbolic links", async () => {
  const directory = mkdtempSync(join(tmpdir(), "porpoise-figures-"));
  try {
    mkdirSync(join(directory, "mysql", "app"), { recursive: true });
    writeFileSync(join(directory, "mysql", "ibdata1"), Buffer.alloc(2 ** 20, 1));
    writeFileSync(join(directory, "mysql", "app", "orders.ibd"), Buffer.alloc(2 ** 20, 1));
    symlinkSync("/usr", join(directory, "elsewhere"));
    const bytes = await measureDirectoryBytes(directory);
    expect(bytes).toBeGreaterThanOrEqual(2 * 2 ** 20);
    expect(bytes).toBeLessThan(3 * 2 ** 20);
    expect(await measureDirectoryBytes(join(directory, "nothing"))).toBe(0);
  } finally {
    rmSync(directory, { recursive: true });
  }
});
