import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";

/** What a test may take at most: it tells broken from slow, on a machine that is four times slower, too. */
const MOST = { unit: 60_000, process: 600_000, endToEnd: 900_000, coldStart: 3_600_000 } as const;

const PROCESS = { testTimeout: MOST.process, isolate: false, globalSetup: ["test/process/setup.ts"] };
const END_TO_END = { testTimeout: MOST.endToEnd, globalSetup: ["test/e2e/setup.ts"] };

/** `unit` needs nothing but Node.js; which command runs which of the others: scripts/test/parts.ts. */
export default defineConfig({
  test: {
    // It would sort the files by how long they took the last time: the order of a clean checkout is
    // everybody's.
    cache: false,
    projects: [
      {
        test: {
          name: "unit",
          include: [
            "{api,lib,agent,agentClient,backup,cli,kube,keyring,metrics,proxy,capabilities,webhooks,sandbox,images,quickstart,testkit,bench,scripts}/**/*.test.ts",
            "test/*.test.ts",
            "test/{sim,plan,sweep}/**/*.test.ts",
            "test/{faults,backupFaults}/*.test.ts",
          ],
          testTimeout: MOST.unit,
          hookTimeout: MOST.unit,
          // Each module is loaded once, not once a file: a third of the time.
          isolate: false,
          // Vitest would leave one core to itself, which is half of two.
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 1 },
        },
      },
      oneByOne(
        "process",
        ["test/process/*.test.ts", "test/released/*.test.ts", "test/faults/checker/*.test.ts"],
        PROCESS,
      ),
      oneByOne("process-long", ["test/process/long/*.test.ts"], PROCESS),
      oneByOne("console", ["test/console/*.test.ts"], { testTimeout: MOST.unit }),
      oneByOne("installation", ["test/{installation,chaos}/*.test.ts"], { testTimeout: MOST.process }),
      oneByOne("e2e", ["test/e2e/*.test.ts"], END_TO_END),
      oneByOne("e2e-long", ["test/e2e/long/*.test.ts"], END_TO_END),
      oneByOne("first-steps", ["test/firstSteps/*.test.ts"], { testTimeout: MOST.coldStart }),
      oneByOne("changes", ["test/e2e/changes/*.test.ts"], END_TO_END),
    ],
  },
});

/** One file after the other: mysqlds, API servers and clusters are started. */
function oneByOne(name: string, include: string[], options: { testTimeout: number }) {
  return { test: { name, include, hookTimeout: options.testTimeout, fileParallelism: false, ...options } };
}
