/** Replicates to a second site, promotes it by force, and lets the first site roll back the last stage. */
import { quoteQualifiedName } from "../../../api/mysql/quote";
import { advanceSiteRejoin } from "../../../capabilities/failover/sites/rejoinProtocol";
import { analyseExpressions } from "../../../lib/sqlDump/expressions";
import type { LoopbackInstance } from "../../kit/process/cluster";
import {
  getOtherSite,
  SITE_CLUSTER_IDS,
  TwoSiteHarness,
  type TestSiteName,
} from "../../kit/process/twoSites";
import type { Expectation, Expectations, GroupRun } from "../groupRun";
import { waitForReplica } from "../plainMysql";
import { buildClusterOptions, ENCRYPTION_KEY, getLogin, observeNewPrimary, SUBNETS } from "./clusters";

/**
 * One table with session-dependent expressions makes a site ask for a clone. The first site therefore loses the
 * writes to all other tables. The second site then loses the rest, and may refuse to roll them back.
 */
export async function checkSites(run: GroupRun, plain: Expectations): Promise<void> {
  // These options also rule out a rollback.
  const { binlog_transaction_compression, binlog_row_value_options, ...options } = run.finalOptions;
  const encryption = run.group.isEncrypted && { encryptionKey: ENCRYPTION_KEY };
  const sites = new TwoSiteHarness(run.offset + SUBNETS.sites);
  try {
    await sites.start({ a: 1, b: 1 }, { ...buildClusterOptions(options), ...encryption });
    if (encryption) for (const { directory } of Object.values(sites.clusters)) run.forbidPlainRows(directory);
    const [first, second] = [await sites.leader("a"), await sites.leader("b")];
    for (const stage of ["initial", "prepared", "history"] as const)
      await run.runStage(getLogin(first), stage);
    const expected = { ...plain.history, facts: await run.observeSource(getLogin(first)) };
    const dependent = await listSessionDependentTables(first, expected);
    const isDependent = (statement: string): boolean =>
      dependent.some((name) => new RegExp(`${name}\\b`, "i").test(statement));

    const refusal = await loseWrites(sites, "a", () =>
      run.runStage(getLogin(first), "later", (one) => !isDependent(one)),
    );
    run.compare("site, promoted", expected, await observeNewPrimary(run, second, expected));
    if (refusal !== undefined) throw new Error(`the site was not rolled back: ${refusal}`);
    run.compare("site, rolled back", expected, await run.observe(getLogin(first)), { isReplica: true });

    const isRemaining = (one: string): boolean => isDependent(one) || /^(USE|SET) /.test(one);
    const reason = await loseWrites(sites, "b", () => run.runStage(getLogin(second), "later", isRemaining));
    if (reason === undefined)
      run.compare("site, rolled back again", expected, await run.observe(getLogin(second)), {
        isReplica: true,
      });
    else if (isDependent(reason)) run.log(`site: refused the second rollback: ${reason}`);
    else throw new Error(`the refusal names no table: ${reason}`);
  } finally {
    await sites.close();
  }
}

/** An encrypted site receives every database from an unencrypted source, and takes the last writes after its promotion. */
export async function checkEncryptingSite(run: GroupRun, plain: Expectations): Promise<void> {
  const sites = new TwoSiteHarness(run.offset + SUBNETS.sites);
  try {
    await sites.start({ a: 1, b: 1 }, buildClusterOptions(run.finalOptions), {
      encryptionKey: ENCRYPTION_KEY,
    });
    run.forbidPlainRows(sites.clusters.b.directory);
    const [first, second] = [await sites.leader("a"), await sites.leader("b")];
    for (const stage of ["initial", "prepared", "history"] as const)
      await run.runStage(getLogin(first), stage);
    const expected = { ...plain.history, facts: await run.observeSource(getLogin(first)) };
    await waitForReplica(getLogin(first), getLogin(second));
    await sites.stopLink("b");
    await promoteByForce(sites, "b", 1);
    run.compare("encryptingSite", expected, await observeNewPrimary(run, second, expected));
    await run.runStage(getLogin(second), "later");
  } finally {
    await sites.close();
  }
}

async function promoteByForce(sites: TwoSiteHarness, site: TestSiteName, epoch: number): Promise<void> {
  await sites.waitForStatus(
    site,
    ({ phase }) => phase === "writes",
    () => sites.createSiteClient(site).order({ do: "take", epoch }),
  );
}

async function listSessionDependentTables(
  primary: LoopbackInstance,
  { facts }: Expectation,
): Promise<string[]> {
  const names: string[] = [];
  for (const { database, name } of facts.filter(({ kind }) => kind === "integrity")) {
    const [row] = await primary.sql(`SHOW CREATE TABLE ${quoteQualifiedName(database, name)}`);
    // The server's sql_mode may include ANSI_QUOTES.
    if (analyseExpressions(String(row?.["Create Table"]).replaceAll('"', "`")).sessionDependent.length > 0)
      names.push(name);
  }
  return names;
}

/** Cuts off `lost`, writes to it, promotes the other site, and rejoins. Returns the reason if that needs a clone. */
async function loseWrites(
  sites: TwoSiteHarness,
  lost: TestSiteName,
  write: () => Promise<void>,
): Promise<string | undefined> {
  const promoted = getOtherSite(lost);
  const epoch = lost === "a" ? 1 : 2;
  await waitForReplica(getLogin(await sites.leader(lost)), getLogin(await sites.leader(promoted)));
  await sites.stopLink(promoted);
  await write();
  const writer = { leader: sites.createSiteClient(promoted), unreadyMembers: [] };
  await promoteByForce(sites, promoted, epoch);
  const deposed = { epoch, writer: SITE_CLUSTER_IDS[promoted] };
  await sites.clusters[lost].putIntent({ site: { ...sites.getSourceSettings(lost), deposed } });
  if (lost === "b") await sites.link(lost);
  const returning = { leader: sites.createSiteClient(lost), ids: [SITE_CLUSTER_IDS[lost]], epoch };
  let needsClone: true | undefined;
  const { problem } = await sites.waitForStatus(
    lost,
    ({ phase }) => needsClone ?? phase === "follows",
    async () => ({ needsClone } = await advanceSiteRejoin(returning, writer)),
  );
  return needsClone && String(problem);
}
