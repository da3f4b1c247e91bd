import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import type { MysqldExit } from "../../supervisor/protocol";
import { classifyMysqldStartError } from "./boot";
import { OomKillDetector, readOomKillCount } from "./oomKills";
import { buildMysqldExitError } from "./serve";

const V1 = "oom_kill_disable 0\nunder_oom 0\noom_kill 6\n";
const V2 = "max 90\noom 7\noom_kill 6\noom_group_kill 0\n";

test.each([
  ["cgroup v1 in a container", "4:memory:/pods/a\n0::/\n", "memory/memory.oom_control", V1, 6],
  ["cgroup v1 with the node's hierarchy", "4:memory:/pods/a\n", "memory/pods/a/memory.oom_control", V1, 6],
  ["cgroup v2 in a container", "0::/\n", "memory.events", V2, 6],
  ["cgroup v2 with the node's hierarchy", "0::/pods/a\n", "pods/a/memory.events", V2, 6],
  ["a kernel without the counter", "4:memory:/\n", "memory/memory.oom_control", "under_oom 0\n", undefined],
])("reads the number of OOM kills on %s", (...[, cgroups, file, content, expected]) => {
  const root = createTemporaryDirectory();
  for (const [path, text] of Object.entries({
    "proc/self/cgroup": cgroups,
    [`sys/fs/cgroup/${file}`]: content,
  })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  expect(readOomKillCount(root)).toBe(expected);
});

const KILLED: MysqldExit = {
  pid: 7,
  kind: "serve",
  code: null,
  signal: "SIGKILL",
  wanted: false,
  watchdog: false,
};
const createDetector = (...counts: (number | undefined)[]) => new OomKillDetector(() => counts.shift());

test.each([
  ["SIGKILL with a new OOM kill", {}, [2, 3], true],
  ["an exit that was detected before its signal was known", { signal: "dying" }, [2, 3], true],
  ["SIGKILL with only earlier OOM kills", {}, [2, 2], false],
  ["SIGKILL without an earlier count", {}, [undefined, 2], false],
  ["a kill by the watchdog", { watchdog: true }, [2, 3], false],
  ["a crash", { signal: "SIGSEGV" }, [2, 3], false],
])("classifies %s", (_, change, counts, expected) => {
  expect(createDetector(...counts).isOomKill({ ...KILLED, ...change })).toBe(expected);
});

test("remembers an OOM kill until the next unexpected exit", () => {
  const detector = createDetector(0, 1, 1, 1);
  const explain = (at: string, exit: Partial<MysqldExit>) =>
    detector.explainLastEnd({ lastEnd: { at, how: "", errors: [] }, lastExit: { ...KILLED, ...exit } })
      ?.reason;
  expect(explain("first", {})).toBe("OutOfMemory");
  detector.recordStart();
  expect(explain("first", { pid: 8, wanted: true })).toBe("OutOfMemory");
  expect(explain("second", { pid: 9 })).toBeUndefined();
});

test("names an OOM kill during startup, even if the supervisor records no crashes", async () => {
  const server = {
    oomKills: createDetector(0, 1),
    corruption: { recordFailedStart: () => Promise.resolve() },
    waitUntilExited: () => Promise.resolve(),
    readProcessState: () => Promise.resolve({ lastExit: KILLED }),
  };
  const error = await buildMysqldExitError(server as never, "mysqld exited during startup");
  expect(error.message).toContain("ran out of memory");
  expect(classifyMysqldStartError(error)).toBe("OutOfMemory");
});
