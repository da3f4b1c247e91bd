/** Tests the state that the archiver reports when it cannot start. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { ArchiverConfig } from "../../api/wire/archive";
import type { ArchiveState } from "../../api/wire/archiveState";
import { runArchiver } from "./archiver";

test("does not release any backup for deletion before it has read the store", async () => {
  const directory = await mkdtemp(join(tmpdir(), "porpoise-archiver-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const ending = new AbortController();
  const states: ArchiveState[] = [];
  await runArchiver({ key: join(directory, "missing"), keepMs: 0 } as ArchiverConfig, {
    signal: ending.signal,
    async reportState(state) {
      states.push(state);
      ending.abort();
    },
  });
  expect(states).toEqual([
    { at: expect.any(String), bytes: 0, problem: expect.stringContaining("is missing or empty") },
  ]);
});
