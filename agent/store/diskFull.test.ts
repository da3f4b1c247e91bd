import { expect, test, vi } from "vitest";
import { retryWhileDiskFull } from "./diskFull";

const failure = (code: string): Error => Object.assign(new Error(`${code}: write`), { code });
const wait = (): Promise<void> => Promise.resolve();

test("a write is retried while the disk is full", async () => {
  const write = vi.fn<() => Promise<void>>().mockRejectedValueOnce(failure("ENOSPC")).mockResolvedValue();
  await retryWhileDiskFull(write, wait);
  expect(write).toHaveBeenCalledTimes(2);
});

test("retries on a full disk are limited, and I/O errors are not retried", async () => {
  const full = vi.fn<() => Promise<void>>().mockRejectedValue(failure("ENOSPC"));
  await expect(retryWhileDiskFull(full, wait)).rejects.toThrow("ENOSPC");
  expect(full).toHaveBeenCalledTimes(81);
  const broken = vi.fn<() => Promise<void>>().mockRejectedValue(failure("EIO"));
  await expect(retryWhileDiskFull(broken, wait)).rejects.toThrow("EIO");
  expect(broken).toHaveBeenCalledTimes(1);
});
