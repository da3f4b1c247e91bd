/**
 * The contents of `state.json`: the core's persistent state, and what is known about the volume's host.
 *
 * An invalid file is never treated as empty. A member that forgets its vote or term could vote twice (I3,
 * I4), so the agent refuses to start and reports why.
 */
import { aloneAs } from "../raft/majorityLost";
import { NO_TAIL } from "../raft/startWithTail";
import { freshDurable } from "../raft/state";
import { parseGtidSet } from "../../api/mysql/gtid";
import type { Configuration, Durable, RemovedVoter } from "../raft/types";

/** Determines whether the data can be trusted after a power loss (protocol.md, Power loss). */
export interface HostRecord {
  /** The kernel's boot ID when mysqld was last started, or "" if it never was. */
  readonly bootId: string;
  /** mysqld may have acknowledged or executed transactions that are not on disk yet. */
  readonly relaxed: boolean;
  /** mysqld was started and has not been seen to exit with all its writes flushed. */
  readonly running: boolean;
  /** The data was restored, so its accounts still have the passwords from the time of the backup. */
  readonly oldAccounts?: true;
}

export interface StateRecord {
  readonly format: 1;
  readonly durable: Durable;
  readonly host: HostRecord;
}

export const NEW_HOST: HostRecord = { bootId: "", relaxed: false, running: false };

/** Returns the record for an empty volume, which is a new member. `nonce` is 8 random hexadecimal digits. */
export function newRecord(instance: string, nonce: string): StateRecord {
  return { format: 1, durable: freshDurable(`${instance}.${nonce}`), host: NEW_HOST };
}

/**
 * Returns the record for a volume whose data was swapped by an in-place restore. The member continues alone
 * as a new cluster, because the others have the undone transactions and must never replicate with it. All
 * flags about the previous data are cleared.
 */
export function exchangedRecord({ durable, host }: StateRecord, clusterId: string): StateRecord {
  const clean = { ...NO_TAIL, cloning: false, quarantined: "" };
  return {
    format: 1,
    durable: { ...durable, ...clean, ...aloneAs(durable, clusterId) },
    host: { ...host, running: false, oldAccounts: true },
  };
}

/** Checks whether a power loss may have destroyed transactions that the member acknowledged. */
export function dataUnsafe(host: HostRecord, bootId: string): boolean {
  return host.running && host.relaxed && host.bootId !== "" && host.bootId !== bootId;
}

/**
 * A volume must have data if mysqld has run on it and others may rely on what it acknowledged. That excludes
 * a member whose first data directory was never completed, one that never joined a cluster, and one that will
 * be cloned.
 */
export const mustHaveData = ({ durable, host }: StateRecord): boolean =>
  host.bootId !== "" && durable.config !== undefined && !durable.cloning;

/** A disk writes this many bytes atomically. */
export const SECTOR = 512;

/**
 * Serialises `state.json`. The previous release must be able to read the result, because the old bundle
 * continues from it if a new bundle fails.
 *
 * The fields that an election changes come first and are padded with spaces to fill one sector, so that the
 * rest of the file does not move (stateFile.ts).
 */
export function formatRecord({ format, host, durable }: StateRecord): string {
  const { term, vote, ledTerm, receivedTerm, tail, lossy, patienceMs, config, ...steady } = durable;
  const first = { term, vote, ledTerm, receivedTerm, tail, lossy, patienceMs };
  const termFirst = config && { term: config.term, version: config.version, ...config };
  const ordered = { format, host, durable: { ...first, config: termFirst, ...steady } };
  const text = JSON.stringify(ordered, undefined, 1);
  const end = text.indexOf('\n   "version"');
  return end < 0 ? text : text.slice(0, end).padEnd(SECTOR) + text.slice(end);
}

/** @throws CorruptStateError naming the first invalid field. */
export function parseRecord(text: string): StateRecord {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (cause) {
    throw new CorruptState("is not JSON", cause);
  }
  const root = object(parsed, "state");
  if (root["format"] !== 1)
    throw new CorruptState(`has format ${JSON.stringify(root["format"])}, but only format 1 is supported`);
  return { format: 1, durable: durable(root["durable"]), host: host(root["host"]) };
}

/** The volume's state cannot be trusted. An administrator must restore the file or replace the volume. */
export class CorruptState extends Error {
  readonly code = "CORRUPT_STATE";
  constructor(what: string, cause?: unknown) {
    super(
      `state.json ${what}. The agent cannot start, because without its term and vote it could vote twice. ` +
        "Restore the file or rebuild the instance",
      {
        cause,
      },
    );
  }
}

function durable(value: unknown): Durable {
  const of = object(value, "durable");
  return {
    memberId: nonEmpty(of, "memberId"),
    clusterId: text(of, "clusterId"),
    former: texts(of, "former"),
    term: term(of, "term"),
    vote: of["vote"] === undefined ? undefined : nonEmpty(of, "vote"),
    config: of["config"] === undefined ? undefined : configuration(of["config"]),
    ledTerm: term(of, "ledTerm"),
    tail: flag(of, "tail"),
    uncut: flag(of, "uncut"),
    ...(of["lossy"] === true && { lossy: true }),
    receivedTerm: term(of, "receivedTerm"),
    abstain: flag(of, "abstain"),
    cloning: flag(of, "cloning"),
    quarantined: gtids(of, "quarantined"),
    serverUuids: texts(of, "serverUuids"),
    knownUuids: texts(of, "knownUuids"),
    left: left(of["left"]),
    patienceMs: of["patienceMs"] === undefined ? undefined : term(of, "patienceMs"),
  };
}

function left(value: unknown): readonly RemovedVoter[] {
  if (!Array.isArray(value)) throw new CorruptState('has no list in "left"');
  return value.map((one) => {
    const of = object(one, "left");
    return { member: nonEmpty(of, "member"), address: text(of, "address") };
  });
}

function configuration(value: unknown): Configuration {
  const of = object(value, "config");
  return {
    term: term(of, "term"),
    version: term(of, "version"),
    voters: texts(of, "voters"),
    witnesses: texts(of, "witnesses"),
    k: term(of, "k"),
    ...(of["lossy"] === true && { lossy: true }),
  };
}

function host(value: unknown): HostRecord {
  const of = object(value, "host");
  const old = of["oldAccounts"] === true && { oldAccounts: true as const };
  return { bootId: text(of, "bootId"), relaxed: flag(of, "relaxed"), running: flag(of, "running"), ...old };
}

type Fields = Readonly<Record<string, unknown>>;

function object(value: unknown, name: string): Fields {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as Fields;
  throw new CorruptState(`has no object "${name}"`);
}

function field<T>(of: Fields, name: string, kind: string, is: (value: unknown) => value is T): T {
  const value = of[name];
  if (is(value)) return value;
  throw new CorruptState(`has ${JSON.stringify(value)} in "${name}", expected ${kind}`);
}

const isText = (value: unknown): value is string => typeof value === "string";
const isTexts = (value: unknown): value is readonly string[] => Array.isArray(value) && value.every(isText);
const isTerm = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
const isFlag = (value: unknown): value is boolean => typeof value === "boolean";

const text = (of: Fields, name: string): string => field(of, name, "a string", isText);
const texts = (of: Fields, name: string): readonly string[] => field(of, name, "a list of strings", isTexts);
const term = (of: Fields, name: string): number => field(of, name, "a non-negative integer", isTerm);
const flag = (of: Fields, name: string): boolean => field(of, name, "true or false", isFlag);

function nonEmpty(of: Fields, name: string): string {
  const value = text(of, name);
  if (value === "") throw new CorruptState(`has an empty "${name}"`);
  return value;
}

function gtids(of: Fields, name: string): string {
  const value = text(of, name);
  try {
    parseGtidSet(value);
  } catch (cause) {
    throw new CorruptState(`has an invalid GTID set in "${name}"`, cause);
  }
  return value;
}
