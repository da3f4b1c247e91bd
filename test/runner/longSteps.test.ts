import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { explainSkippedTests, listLongTestSteps, selectSteps } from "./longSteps";
import { forgetStepResults, runResumableSteps } from "./resume";

const STEPS = listLongTestSteps();
const listNames = (steps) => steps.map(({ name }) => name);

test("the shards together run each step exactly once", () => {
  const sharded = ["1/3", "2/3", "3/3"].flatMap((shard) => listNames(selectSteps(STEPS, "", shard)));
  expect(sharded.sort()).toEqual([...new Set(listNames(STEPS))].sort());
});

test.each([
  ["backup,bakcup", "", 'got "bakcup"'],
  ["", "4/3", "SHARD must be"],
  ["", "two", "SHARD must be"],
])("ONLY=%s SHARD=%s is rejected", (only, shard, message) => {
  expect(() => selectSteps(STEPS, only, shard)).toThrow(message);
});

test("a skipped test gets its reason, and fails the run if it has none", () => {
  expect(explainSkippedTests({ passed: 1, failed: 0, skipped: ["a.ts > ProxySQL", "a.ts > other"] })).toEqual(
    {
      passed: 1,
      failed: 1,
      failures: ["a.ts > other was skipped for no known reason"],
      skipped: ["a.ts > ProxySQL (PROXYSQL is not set to a ProxySQL binary)"],
    },
  );
});

test("a resumed run repeats only the steps that failed or did not run, and a new run forgets all results", async () => {
  const directory = mkdtempSync(join(tmpdir(), "long-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const started = [];
  const resets = [];
  const steps = ["test/a.ts", "make b N=1", "c"].map((name) => ({
    name,
    timeoutMinutes: 1,
    reset: () => resets.push(name),
    async run(_minutes, print) {
      started.push(name);
      print(`output of ${name}`);
      return { passed: 1, failed: Number(started.length === 2) };
    },
  }));
  const run = (commit, resume, isOutOfTime) => {
    if (!resume) forgetStepResults(steps, directory);
    return runResumableSteps(steps, {
      directory,
      describeCommit: () => `${commit}${started.length}`,
      isOutOfTime,
      print: () => undefined,
    });
  };

  expect(await run("old", false, () => started.length === 2)).toMatchObject({
    results: [{ failed: 0 }, { failed: 1 }],
    notRun: ["c"],
  });
  expect(readFileSync(join(directory, "test/a.ts.log"), "utf8")).toBe("output of test/a.ts");

  const { results } = await run("new", true, () => false);
  expect(started.slice(2)).toEqual(["make b N=1", "c"]);
  expect(results.map(({ commit, failed }) => `${commit} ${failed}`)).toEqual(["old0 0", "new2 0", "new3 0"]);
  expect(resets).toEqual(listNames(steps));

  expect(await run("new", false, () => true)).toEqual({ results: [], notRun: listNames(steps) });
});

test("the diagnostics of a failed step survive the next step", async () => {
  const directory = mkdtempSync(join(tmpdir(), "long-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const diagnostics = join(directory, "failure");
  const steps = ["a.ts", "b.ts"].map((name) => ({
    name,
    timeoutMinutes: 1,
    async run() {
      rmSync(diagnostics, { recursive: true, force: true });
      mkdirSync(diagnostics);
      writeFileSync(join(diagnostics, "error.txt"), name);
      return { passed: 0, failed: 1 };
    },
  }));
  const options = { describeCommit: () => "abc", isOutOfTime: () => false, print: () => undefined };
  for (let run = 0; run < 2; run += 1) {
    await runResumableSteps(steps, { ...options, directory, diagnostics: [diagnostics] });
    for (const { name } of steps)
      expect(readFileSync(join(directory, `${name}.failure`, "error.txt"), "utf8")).toBe(name);
  }
});
