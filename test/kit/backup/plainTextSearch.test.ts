import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { zstdCompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../temporaryDirectory";
import { findFilesContainingText, PlainTextWatcher } from "./plainTextSearch";

const TEXT = "abcabcabcabcabcabcabcabcabcabcabcabc";

test("finds text in any compressed frame of a file", async () => {
  const folder = createTemporaryDirectory();
  const frames = [
    Buffer.from("header"),
    zstdCompressSync("other"),
    zstdCompressSync(TEXT.repeat(9)),
    Buffer.from("end"),
  ];
  expect(Buffer.concat(frames).includes(TEXT)).toBe(false);
  writeFileSync(join(folder, "with"), Buffer.concat(frames));
  writeFileSync(join(folder, "without"), Buffer.concat(frames.slice(0, 2)));
  expect(await findFilesContainingText(folder, TEXT)).toEqual(["with"]);
});

test("a watcher finds text in a file that is deleted before the search, except in a memory volume", async () => {
  const folder = createTemporaryDirectory();
  for (const name of ["partial", "memory"]) mkdirSync(join(folder, name));
  const watcher = new PlainTextWatcher(TEXT);
  watcher.watch(folder);
  renameSync(join(folder, "partial"), join(folder, "data"));
  writeFileSync(join(folder, "memory/sort"), TEXT);
  writeFileSync(join(folder, "data/log"), TEXT);
  // Linux has queued the event, and a whole turn of the event loop delivers it.
  await nextTurn().then(() => nextTurn());
  rmSync(join(folder, "data"), { recursive: true });
  expect(await watcher.close()).toEqual([join(folder, "partial/log")]);
});
