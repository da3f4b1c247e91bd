/** The paths that fill the volume of a new cluster or member. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { selectDataOptions } from "../../../api/mysql/dataOptions";
import type { RestoreJobConfig } from "../../../api/wire/backups";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { GeneratedCase } from "../generator/cases";
import { narrowExpectation, type Expectation } from "../groupRun";
import type { Fact } from "../oracle/facts";
import { waitForReplica } from "../plainMysql";
import { ENCRYPTION_KEY, getLogin, observeVolume, runJob, STEP_TIMEOUT_MS } from "./clusters";
import type { SourceCluster } from "./sourceCluster";

async function restore(
  { run, store }: SourceCluster,
  request: Partial<RestoreJobConfig>,
  expected: Expectation,
) {
  const { data = run.createDirectory("volume") } = request;
  const options = selectDataOptions(run.finalOptions);
  const { warnings, accepted } = await runJob(run, "restore", {
    store,
    options,
    data,
    ...request,
  } satisfies RestoreJobConfig);
  // A missing secondary password changes no data and grants no access, so a restore only warns about it.
  const outcome = { warnings, accepted: [...accepted, ...run.selectAccepted("secondaryPasswords")] };
  return { outcome, facts: await observeVolume(run, data, expected, { isHeld: true }) };
}

export async function checkRestore(
  source: SourceCluster,
  label: string,
  request: Partial<RestoreJobConfig>,
  expected: Expectation,
): Promise<void> {
  const { facts, outcome } = await restore(source, request, expected);
  source.run.compare(label, expected, facts, outcome);
}

export async function checkSnapshotRestore(source: SourceCluster, expected: Expectation): Promise<void> {
  const data = await source.takeSnapshot();
  const scratch = source.copyVolume(data);
  const path = await source.backUp("snapshot", { snapshot: "taken", takenOf: source.primary.name, scratch });
  await checkRestore(source, "snapshot", { path, data, snapshot: data }, expected);
}

export async function checkAdoptedSnapshot(source: SourceCluster, expected: Expectation): Promise<void> {
  const { run } = source;
  const data = await source.takeSnapshot();
  const options = selectDataOptions(run.finalOptions);
  const outcome = await runJob(run, "adopt", { snapshot: "taken", data, options });
  run.compare("adopt", expected, await observeVolume(run, data, expected, { isHeld: true }), outcome);
}

export async function checkEncryptedClone(source: SourceCluster, expected: Expectation): Promise<void> {
  const { run } = source;
  const data = run.createDirectory("volume");
  const outcome = await runJob(run, "clone", { ...source.buildBackupConfig(), data });
  // Otherwise, the member would stay closed and name a table whose values a rebuild would change.
  writeFileSync(join(data, "allow-plain-tables"), "");
  const facts = await observeVolume(run, data, expected, { encryptionKey: ENCRYPTION_KEY });
  run.compare("encrypt", expected, facts, outcome);
}

export async function checkNewMember(
  { run, cluster, login }: SourceCluster,
  expected: Expectation,
): Promise<void> {
  const member = await cluster.add({ role: "learner" });
  try {
    await waitForReplica(login, getLogin(member));
    await cluster.waitForPrimary({ limitMs: STEP_TIMEOUT_MS });
    run.compare("member", expected, await run.observe(getLogin(member)), { isReplica: true });
  } finally {
    await cluster.removeFromIntent([member.name], [member]);
    await cluster.drop(member);
  }
}

export interface CommittedMistake extends GeneratedCase {
  readonly gtid: string;
}

/**
 * One restore skips all mistakes without a conflict. Another skips the first one with a conflict, and may refuse to.
 * @param expected the data of a server on which the mistakes never ran
 */
export async function checkSkips(
  source: SourceCluster,
  path: string,
  mistakes: readonly CommittedMistake[],
  expected: Expectation,
): Promise<void> {
  const check = async (label: string, skipped: readonly CommittedMistake[]): Promise<void> => {
    const skipGtids = skipped.map(({ gtid }) => gtid).join(",");
    const { facts, outcome } = await restore(source, { path, to: { latest: true }, skipGtids }, expected);
    const isRepaired = (fact: Fact): boolean => skipped.some(({ database }) => database === fact.database);
    source.run.compare(label, narrowExpectation(expected, isRepaired), facts.filter(isRepaired), outcome);
  };
  const independent = mistakes.filter(({ mistake }) => !mistake.hasConflict);
  if (independent.length > 0) await check("skip", independent);
  const conflicting = mistakes.find(({ mistake }) => mistake.hasConflict);
  if (conflicting === undefined) return;
  await check("skip with a conflict", [conflicting]).catch((error: unknown) => {
    const names = [conflicting.mistake.table, conflicting.gtid];
    if (!names.every((name) => getErrorMessage(error).replaceAll("`", "").includes(name))) throw error;
    source.run.log(`skip with a conflict: refused, naming ${names.join(" and ")}`);
  });
}
