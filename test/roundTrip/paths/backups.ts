/** Runs the cases on one cluster, and at each stage the paths that start from it. */
import { startClusterArchiver, type ArchiverProcess } from "../../kit/backup/archiveJob";
import { getDirectoryStore } from "../../kit/backup/backupJob";
import { declareRestoreAccount } from "../../kit/backup/restoreLogin";
import { waitForApplicationAccount } from "../../kit/loopback/sessions";
import { initialiseCluster, openPrimaryService } from "../../kit/loopback/steps";
import type { Expectation, Expectations, GroupRun } from "../groupRun";
import {
  buildClusterOptions,
  changeOptions,
  mountKeys,
  startGroupCluster,
  STEP_TIMEOUT_MS,
  SUBNETS,
} from "./clusters";
import { checkImports, checkSqlBootstrap, exportDatabases } from "./exports";
import { PartialRestores } from "./partialRestores";
import { checkSelectiveRestores } from "./selectiveRestores";
import { SourceCluster } from "./sourceCluster";
import {
  checkAdoptedSnapshot,
  checkEncryptedClone,
  checkNewMember,
  checkRestore,
  checkSkips,
  checkSnapshotRestore,
  type CommittedMistake,
} from "./volumeRestores";

export async function runBackupPaths(run: GroupRun, plain: Expectations): Promise<void> {
  const cluster = await startGroupCluster(run, {
    ...buildClusterOptions(run.group.options.initial),
    subnet: run.offset + SUBNETS.source,
  });
  const service = await openPrimaryService(cluster);
  let archiver: ArchiverProcess | undefined;
  try {
    const primary = await initialiseCluster(cluster, STEP_TIMEOUT_MS);
    await waitForApplicationAccount(primary);
    const restoreLogin = await declareRestoreAccount(cluster, service.port);
    archiver = startClusterArchiver(cluster, primary, { key: mountKeys(run, cluster.directory).key });
    await runStages(new SourceCluster(run, cluster, primary), plain, archiver, restoreLogin);
  } finally {
    service.close();
    await archiver?.kill();
    await cluster.close();
  }
}

async function runStages(
  source: SourceCluster,
  plain: Expectations,
  archiver: ArchiverProcess,
  restoreLogin: string,
): Promise<void> {
  const { run, login } = source;
  const advance = async (stage: keyof Expectations): Promise<Expectation> => {
    await run.runStage(login, stage);
    return { ...plain[stage], facts: await run.observeSource(login) };
  };
  const initial = await advance("initial");
  await run.runStage(login, "prepared");
  const path = await source.backUp("backup");
  await changeOptions(run, source.cluster);

  const history = await advance("history");
  await runCopiesOfLiveData(source, path, history);
  const dump = run.includes("dump", "into") ? await source.backUp("dump") : "";
  const exports = run.includes("import", "init") ? await exportDatabases(source) : "";

  const mistakes: CommittedMistake[] = [];
  for (const one of run.group.cases)
    mistakes.push({ ...one, gtid: await source.commit(one.mistake.statement) });
  const live = { ...(await advance("later")), replicaDifferences: [] };
  await archiver.waitForTransactionsOf(source.primary);
  await archiver.stop();
  if (!run.group.isEncrypted)
    for (const files of [/\.tar\.zst$/, /\.binlog\.zst$/, ...(dump ? [/\.sql\.zst$/] : [])])
      await run.requirePlainRows(getDirectoryStore(source.cluster).path, files);
  const beforeMistakes = { path, to: { beforeGtid: mistakes[0]?.gtid } };

  const restoreNewClusters = async (): Promise<void> => {
    await run.runPath("physical", () => checkRestore(source, "physical", { path }, initial));
    await run.runPath("replay", () => checkRestore(source, "replay", beforeMistakes, history));
    await run.runPath("skip", () => checkSkips(source, path, mistakes, plain.later));
    await run.runPath("dump", () => checkRestore(source, "dump", { path: dump }, history));
    await run.runPath("init", () => checkSqlBootstrap(source, exports, history));
  };
  const restoreIntoSource = async (): Promise<void> => {
    const restores = new PartialRestores(source, restoreLogin, live);
    await run.runPath("import", () => checkImports(source, exports, history, live));
    await run.runPath("into", () => restores.checkTableCopies({ path: dump }, history));
    await run.runPath("databases", () => restores.checkDatabases(beforeMistakes, history));
    await run.runPath("selective", () =>
      checkSelectiveRestores(source, restores, { point: beforeMistakes, mistakes }, history),
    );
    await run.runPath("tables", () => restores.checkTables({ path }, initial));
  };
  await Promise.all([restoreNewClusters(), restoreIntoSource()]);
}

async function runCopiesOfLiveData(
  source: SourceCluster,
  base: string,
  expected: Expectation,
): Promise<void> {
  const { run } = source;
  await run.runPath("differential", async () =>
    checkRestore(source, "differential", { path: await source.backUp("backup", { base }) }, expected),
  );
  await run.runPath("snapshot", () => checkSnapshotRestore(source, expected));
  await run.runPath("adopt", () => checkAdoptedSnapshot(source, expected));
  await run.runPath("encrypt", () => checkEncryptedClone(source, expected));
  await run.runPath("member", () => checkNewMember(source, expected));
}
