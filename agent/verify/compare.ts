/**
 * Compares one chunk of a table across all members. The primary first reads it without locks, and the
 * replicas read it once they have caught up. Equal checksums are conclusive, but concurrent writes can cause
 * a difference. The chunk is then read again under a lock that is held until every replica has responded.
 */
import { READ_EXECUTED } from "../../api/wire/outside";
import type { ChecksumAnswer, ChecksumRequest } from "../../api/wire/verification";
import { formatCount } from "../../lib/formatCount";
import { sumOf, type Part } from "./parts";
import type { Row } from "../mysqld/session";
import type { TableReader } from "../replication/control";
import { sleep } from "../sleep";
import { PART_LIMIT_MS, sumIn, type Sum } from "./reader";
import type { TableShape } from "./shape";

export interface Others {
  readonly names: readonly string[];
  /** @throws if the member does not respond; ChecksumUnsupportedError */
  ask(instance: string, request: ChecksumRequest): Promise<ChecksumAnswer>;
}

/** The member's agent is too old to compute checksums. */
export class OldMember extends Error {}

export type Verdict =
  | { readonly is: "equal"; readonly rows: number }
  /** `what` describes the problem in a complete clause. */
  | { readonly is: "different"; readonly rows: number; readonly what: string }
  | { readonly is: "unknown"; readonly rows: number; readonly what: string };

const TRIES = 8;
/** The number of attempts before the first one that takes a lock. */
const FREE_TRIES = 2;
/** The pause between attempts, which lets blocked writers continue. */
const PAUSE_MS = 500;
/**
 * How long replicas may take to catch up while no lock is held. A replica that lags by seconds gets there,
 * whereas reading the chunk again would only move the target. With a lock the wait is short, because writers
 * are blocked.
 */
const FREE_WAIT_MS = 20_000;
const LOCKED_WAIT_MS = 1_000;
const LOOK_LIMIT_MS = 5_000;

export async function compare(
  reader: TableReader,
  others: Others,
  { shape, part }: { readonly shape: TableShape; readonly part: Part },
): Promise<Verdict> {
  let last = await compareFree(reader, others, { shape, part });
  for (let turn = 1; turn < TRIES && last.is !== "equal"; turn += 1) {
    await sleep(PAUSE_MS);
    const isLocked = last.is === "different" && turn >= FREE_TRIES;
    last = await (isLocked ? compareLocked : compareFree)(reader, others, { shape, part });
    if (isLocked && last.is === "different") return last;
  }
  return last.is === "different"
    ? { ...last, is: "unknown", what: "the rows kept changing during the comparison" }
    : last;
}

interface Asked {
  readonly shape: TableShape;
  readonly part: Part;
}

/**
 * Returns the GTIDs that replicas must have applied. They are read after the chunk, in the same round trip.
 */
const gtidsIn = (rows: readonly Row[] | undefined): string =>
  String(rows?.[0]?.["gtids"] ?? "").replaceAll("\n", "");

async function compareFree(reader: TableReader, others: Others, asked: Asked): Promise<Verdict> {
  const [sums, executed] = await reader.ask([sumOf(asked.shape, asked.part), READ_EXECUTED], PART_LIMIT_MS);
  return judge(others, {
    ...asked,
    own: sumIn(sums?.[0]),
    gtids: gtidsIn(executed),
    waitMs: FREE_WAIT_MS,
  });
}

async function compareLocked(reader: TableReader, others: Others, asked: Asked): Promise<Verdict> {
  try {
    const begin = ["SET SESSION innodb_lock_wait_timeout=1", "START TRANSACTION"];
    const answers = await reader.ask([...begin, sumOf(asked.shape, asked.part, true)], PART_LIMIT_MS);
    const own = sumIn(answers.at(-1)?.[0]);
    const judgeNow = async (): Promise<Verdict> => {
      const [executed] = await reader.ask([READ_EXECUTED], LOOK_LIMIT_MS);
      return judge(others, { ...asked, own, gtids: gtidsIn(executed), waitMs: LOCKED_WAIT_MS });
    };
    const first = await judgeNow();
    // The last commit before the lock may have entered gtid_executed slightly later.
    return first.is === "different" ? await judgeNow() : first;
  } catch (error) {
    if (!isLockTimeout(error)) throw error;
    return { is: "unknown", rows: 0, what: "the rows are locked by a client transaction" };
  } finally {
    await reader.ask(["ROLLBACK"], LOOK_LIMIT_MS);
  }
}

const isLockTimeout = (error: unknown): boolean =>
  (error as { readonly errno?: unknown } | null)?.errno === 1205;

async function judge(
  others: Others,
  {
    shape,
    part,
    own,
    gtids,
    waitMs,
  }: Asked & { readonly own: Sum; readonly gtids: string; readonly waitMs: number },
): Promise<Verdict> {
  const { database, table } = shape;
  const request = { database, table, ...part, gtids, waitMs };
  const answers = await Promise.all(
    others.names.map(async (name) => ({ name, answer: await others.ask(name, request).catch(asLate) })),
  );
  return verdictOf(shape, own, answers);
}

/** A member that is briefly unavailable is queried again. @throws ChecksumUnsupportedError */
function asLate(error: unknown): ChecksumAnswer {
  if (error instanceof OldMember) throw error;
  return { late: true };
}

export function verdictOf(
  { digest }: Pick<TableShape, "digest">,
  own: Sum,
  answers: readonly { readonly name: string; readonly answer: ChecksumAnswer }[],
): Verdict {
  const rows = Number(own.rows);
  const wrong = answers.flatMap(({ name, answer }) => {
    if (answer.late) return [];
    if (answer.shape === undefined) return [`the table is missing on ${name}`];
    if (answer.shape !== digest) return [`${name} has different columns`];
    if (answer.rows !== own.rows)
      return [`${name} has ${formatCount(Number(answer.rows), "row")} instead of ${own.rows}`];
    return answer.sum === own.sum ? [] : [`${name} has different values`];
  });
  if (wrong.length > 0) return { is: "different", rows, what: wrong.join("; ") };
  const late = answers.filter(({ answer }) => answer.late).map(({ name }) => name);
  if (late.length === 0) return { is: "equal", rows };
  return { is: "unknown", rows, what: `${late.join(", ")} did not catch up in time` };
}
