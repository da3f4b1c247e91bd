/**
 * Tests whether a cluster of real agents and mysqlds works with a set of options, given either at creation or
 * while it runs.
 */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { computeEffectiveOptions, selectDynamicOptions } from "../../../api/plan/effectiveOptions";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../kit/process/options";
import { sleep, waitUntil } from "../../kit/waits";
import type { MysqlOptionSetting } from "./values";

/**
 * The modes, cheapest first:
 * - start: one member starts with the options on existing data.
 * - creation: one member initialises its data with the options.
 * - online: three running members receive the options, restart, and lose two primaries and a volume.
 */
export const OPTION_SWEEP_MODES = ["start", "creation", "online"] as const;
export type OptionSweepMode = (typeof OPTION_SWEEP_MODES)[number];

/**
 * Allows three members to start on a busy machine, and a clone to wait for `clone_delay_after_data_drop`. A
 * broken cluster takes this long to detect, unless mysqld reports an error.
 */
const SETTLED_MS = 150_000;
/** Allows time to create the application's account, and to restart mysqld if it has exited. */
const CLIENT_MS = 45_000;

export interface OptionTrialResult {
  /** The reason why the cluster stopped working, if it did. */
  readonly clusterFailure?: string;
  /** The reason why clients cannot use the running cluster. */
  readonly clientFailure?: string;
  /** The options that members reported as rejected. */
  readonly rejectedOptions: readonly string[];
}

type Config = Readonly<Record<string, string>>;

/** The current cluster, whose processes must be stopped before this process exits. */
let running: LoopbackCluster | undefined;
export const abortOptionTrial = async (): Promise<void> => running?.close();

export async function runOptionTrial(
  mode: OptionSweepMode,
  settings: readonly MysqlOptionSetting[],
): Promise<OptionTrialResult> {
  const config = buildEffectiveConfig(settings);
  const started = startCluster(mode, config);
  const cluster = await started.catch((error: unknown) => String(error).split("\n")[0] ?? "");
  return typeof cluster === "string"
    ? { rejectedOptions: [], clusterFailure: cluster }
    : exerciseCluster(cluster, mode, config);
}

/** Throws if the agents do not respond in time, which a busy machine can also cause. */
function startCluster(mode: OptionSweepMode, config: Config): Promise<LoopbackCluster> {
  const isOnline = mode === "online";
  return LoopbackCluster.start({
    ...RELAXED_FAILOVER_TIMING,
    subnet: 40,
    members: isOnline ? 3 : 1,
    usesCachedData: mode !== "creation",
    // This is the smallest buffer pool that the controller configures.
    config: { innodb_buffer_pool_size: "32M", ...(!isOnline && config) },
  });
}

async function exerciseCluster(
  cluster: LoopbackCluster,
  mode: OptionSweepMode,
  config: Config,
): Promise<OptionTrialResult> {
  running = cluster;
  let rejectedOptions: readonly string[] = [];
  try {
    await waitForPrimary(cluster);
    await cluster.putIntent({ initialised: true, onlineConfig: selectDynamicOptions(config) });
    if (mode === "online") {
      await failOver(cluster);
      await cluster.writeConfig(config);
      await restart(cluster);
      await loseVolume(cluster);
      await failOver(cluster);
    }
    rejectedOptions = await listRejectedOptions(cluster);
    return { rejectedOptions, clientFailure: await findClientError(cluster) };
  } catch (error) {
    return { rejectedOptions, clusterFailure: await describeFailure(cluster, error) };
  } finally {
    await cluster.close();
    running = undefined;
  }
}

/** Returns the options as the controller would write them to my.cnf, without its defaults. */
function buildEffectiveConfig(settings: readonly MysqlOptionSetting[]): Config {
  const requested = Object.fromEntries(settings.map(({ name, value }) => [name, value]));
  const [all, defaults] = [computeEffectiveOptions(requested, 2 ** 30), computeEffectiveOptions({}, 2 ** 30)];
  return Object.fromEntries(Object.entries(all).filter(([name]) => name in requested || !(name in defaults)));
}

/** Matches errors after which restarting mysqld would fail in the same way. */
export const MYSQLD_STARTUP_FAILURE = /mysqld (exited during startup|failed to initialise)/;

/** Waits for a healthy cluster, but fails as soon as mysqld reports why it cannot start. */
async function waitForPrimary(cluster: LoopbackCluster, above = 0): Promise<LoopbackInstance> {
  let isDone = false;
  const watch = async (): Promise<never> => {
    for (;;) {
      for (const { cause = "" } of await readStatuses(cluster))
        if (MYSQLD_STARTUP_FAILURE.test(cause)) throw new Error(cause);
      if (isDone) return new Promise<never>(() => undefined);
      await sleep(500);
    }
  };
  try {
    return await Promise.race([cluster.waitForPrimary({ above, limitMs: SETTLED_MS }), watch()]);
  } finally {
    isDone = true;
  }
}

async function readStatuses(cluster: LoopbackCluster): Promise<MemberStatus[]> {
  const all = cluster.instances.map((instance) => instance.status().catch(() => undefined));
  return (await Promise.all(all)).flatMap((status) => status ?? []);
}

async function restart(cluster: LoopbackCluster): Promise<void> {
  const { term } = await (await waitForPrimary(cluster)).status();
  await Promise.all(cluster.instances.map((instance) => instance.terminate()));
  await Promise.all(cluster.instances.map((instance) => instance.start()));
  await waitForPrimary(cluster, term);
}

async function failOver(cluster: LoopbackCluster): Promise<void> {
  const primary = await waitForPrimary(cluster);
  const { term } = await primary.status();
  process.kill(await primary.mysqldPid(), "SIGKILL");
  await waitForPrimary(cluster, term);
}

/** Wipes a replica's volume and purges the primary's binary logs, which forces a clone. */
async function loseVolume(cluster: LoopbackCluster): Promise<void> {
  const primary = await waitForPrimary(cluster);
  const lost = cluster.instances.find((instance) => instance !== primary);
  if (lost === undefined) throw new Error("no replica");
  const { memberId } = await lost.status();
  await lost.kill();
  await primary.sql("FLUSH BINARY LOGS");
  const logs = (): Promise<Record<string, unknown>[]> => primary.sql("SHOW BINARY LOGS");
  const last = String((await logs()).at(-1)?.["Log_name"]);
  // MySQL does not purge a log that is still being sent to a replica.
  await waitUntil("the purge", async () => {
    await primary.sql(`PURGE BINARY LOGS TO '${last}'`);
    return (await logs())[0]?.["Log_name"] === last;
  });
  await lost.wipe();
  await cluster.putIntent({}, [lost]);
  const isBack = async (): Promise<boolean> => {
    const [status, { configuration, membership }] = [await lost.status(), await primary.status()];
    const votes = configuration?.voters.includes(status.memberId) ?? false;
    return status.memberId !== memberId && status.ready && votes && membership === undefined;
  };
  await waitUntil("the member whose volume was lost", isBack, SETTLED_MS);
}

/** Lists the options that mysqld rejected. Throws if mysqld failed to start and the options were reverted. */
async function listRejectedOptions(cluster: LoopbackCluster): Promise<string[]> {
  const each = (await readStatuses(cluster)).flatMap(({ options }) => Object.entries(options?.refused ?? {}));
  const ended = each.find(([, reason]) => MYSQLD_STARTUP_FAILURE.test(reason));
  if (ended !== undefined) throw new Error(ended[1]);
  return [...new Set(each.map(([name, reason]) => `${name}: ${reason}`))];
}

/** Writes as the application, and returns the error if that keeps failing. */
async function findClientError(cluster: LoopbackCluster): Promise<string | undefined> {
  const use = async (): Promise<void> => {
    const connection = await connectAsApplication((await cluster.endpoint())?.ip ?? "", 10_000);
    try {
      await connection.query("CREATE TABLE IF NOT EXISTS app.sweep (id INT PRIMARY KEY)");
      await connection.query("REPLACE INTO app.sweep VALUES (1)");
      await connection.query("COMMIT");
    } finally {
      connection.destroy();
    }
  };
  return waitUntil("a successful client write", () => use().then(() => true), CLIENT_MS).then(
    () => undefined,
    (error: unknown) => String(error),
  );
}

/** Adds each member's phase and last logged error to the message. */
async function describeFailure(cluster: LoopbackCluster, error: unknown): Promise<string> {
  const phases = (await readStatuses(cluster)).map(({ name, phase }) => `${name}: ${phase}`);
  const loggedErrors = (await cluster.logTails(60)).flatMap((tail) => {
    const all = [...tail.matchAll(/"(?:reason|error|why)":"(.*?[^\\])"/g)].map(([, text = ""]) => text);
    return all.slice(-1);
  });
  return [String(error).split("\n")[0], ...new Set([...phases, ...loggedErrors])].join("; ");
}
