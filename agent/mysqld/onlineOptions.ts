/**
 * Sets the options that mysqld accepts without a restart. One option can limit another: innodb_io_capacity is
 * capped at the current innodb_io_capacity_max. Rejected options are therefore retried after all the others.
 */
import { errorText } from "../../api/kinds/errorText";
import { errorNumber, type Session } from "./session";
import { setGlobals } from "./sql";
import type { OnlineValues } from "./takenBack";

const LIMIT_MS = 5_000;
/**
 * The warning for a capped value ("innodb_io_capacity cannot be set higher than …"). The statement still
 * succeeds.
 */
const CUT = 1210;

export interface OnlineOutcome {
  /** MySQL's error for each option whose value it rejected. */
  readonly refused: Readonly<Record<string, string>>;
  /** The error for each option that could not be sent or got no response. */
  readonly unanswered: Readonly<Record<string, string>>;
}

type Mysqld = Pick<Session, "query">;

/** Sets the options in order. Stops and returns undefined if newer options supersede them. Never rejects. */
export async function setOnline(
  session: Mysqld,
  config: OnlineValues,
  isWanted = (): boolean => true,
): Promise<OnlineOutcome | undefined> {
  const first = await setEach(session, { options: Object.keys(config), config, isWanted });
  // A default can be capped by another option too, and without an error.
  const defaults = Object.keys(config).filter((option) => config[option] === undefined);
  const options = new Set([...defaults, ...Object.keys(first.refused), ...Object.keys(first.unanswered)]);
  const second = await setEach(session, { options: [...options], config, isWanted });
  const refused = { ...second.refused, ...(await takeUpTls(session, config)) };
  return isWanted() ? { ...second, refused } : undefined;
}

/** mysqld reads these options only when it loads its certificates. */
const OF_TLS = /^(tls_|ssl_)/;

async function takeUpTls(session: Mysqld, config: OnlineValues): Promise<Readonly<Record<string, string>>> {
  const [option] = Object.keys(config).filter((name) => OF_TLS.test(name));
  if (option === undefined) return {};
  try {
    await session.query("ALTER INSTANCE RELOAD TLS", LIMIT_MS);
    await syncAdminTlsVersion(session);
    return {};
  } catch (error) {
    return { [option]: errorText(error) };
  }
}

/** The administrative interface has a TLS context of its own, which ignores `tls_version`. */
async function syncAdminTlsVersion(session: Mysqld): Promise<void> {
  const [row] = await session.query("SELECT @@global.admin_address address", LIMIT_MS);
  if (!row?.["address"]) return;
  await session.query("SET GLOBAL admin_tls_version = @@global.tls_version", LIMIT_MS);
  await session.query("ALTER INSTANCE RELOAD TLS FOR CHANNEL mysql_admin", LIMIT_MS);
}

interface WantedOptions {
  readonly options: readonly string[];
  readonly config: OnlineValues;
  readonly isWanted: () => boolean;
}

async function setEach(
  session: Mysqld,
  { options, config, isWanted }: WantedOptions,
): Promise<OnlineOutcome> {
  const refused: Record<string, string> = {};
  const unanswered: Record<string, string> = {};
  for (const option of options) {
    if (!isWanted()) break;
    try {
      const why = await setOne(session, option, config[option]);
      if (why !== undefined) refused[option] = why;
    } catch (error) {
      (errorNumber(error) === undefined ? unanswered : refused)[option] = errorText(error);
    }
  }
  return { refused, unanswered };
}

/** Returns MySQL's warning if it substituted another value. @throws as `query` */
async function setOne(
  session: Mysqld,
  option: string,
  value: string | undefined,
): Promise<string | undefined> {
  const [statement] = setGlobals({ [option]: value });
  if (statement === undefined) return undefined;
  const [answer] = await session.query(statement, LIMIT_MS);
  if (value === undefined || !answer?.["warningStatus"]) return undefined;
  const warnings = await session.query("SHOW WARNINGS", LIMIT_MS);
  const cut = warnings.filter(({ Code }) => Number(Code) === CUT).map(({ Message }) => String(Message));
  if (cut.length === 0) return undefined;
  const [row] = await session.query(`SELECT @@global.${option} v`, LIMIT_MS);
  // If the value was applied, the warning was only advice.
  return Number(row?.["v"]) === Number(value) ? undefined : cut.join(" ");
}
