/** A MySQLBackup with `method: dump` has the usual lifecycle, but a different command and store directory. */
import { beforeEach, expect, test } from "vitest";
import { GOOD_RESULT, PlayedBackups, STORES } from "../../../testkit/controller/playedBackups";

let w: PlayedBackups;
beforeEach(async () => {
  w = new PlayedBackups();
  await w.ready({ backup: STORES });
});

/** Runs the only backup's Job to completion. */
async function finish(): Promise<void> {
  const [job] = w.jobs();
  w.startJobs();
  w.end(job?.metadata.name ?? "", GOOD_RESULT);
  await w.run();
  w.collect();
}

/** Returns the backup that makes the cluster recoverable. */
const good = () => w.book.of("retail/shop", () => true).good?.name;

test("a dump of all databases counts as a backup of the cluster and reports its method", async () => {
  w.ask("nightly", { method: "dump" });
  await w.run();
  const [job] = w.jobs();
  expect(job?.spec?.template.spec?.containers[0]?.command).toContain("dump");
  const config = w.configOf(job);
  expect(config).toMatchObject({ path: expect.stringMatching(/^[^/]+\/dump\/\d{8}T/), scratch: "/scratch" });
  expect(config).not.toHaveProperty("databases");
  await finish();
  expect(w.backup("nightly")?.status).toMatchObject({ phase: "Succeeded", verified: false });
  expect(w.state("nightly")).toMatch(
    /^Succeeded: Backed up 1Gi to \S+ in \w+\. Dumped with mysqld 9\.7\.4 from a clone of the data\.$/,
  );
  expect(good()).toBe("nightly");
});

test("a dump of selected databases does not count as a backup of the cluster", async () => {
  w.ask("nightly", { method: "dump", databases: ["shop"] });
  await w.run();
  expect(w.configOf(w.jobs()[0])).toMatchObject({ databases: ["shop"] });
  await finish();
  expect(w.backup("nightly")?.status?.phase).toBe("Succeeded");
  expect(good()).toBeUndefined();
});
