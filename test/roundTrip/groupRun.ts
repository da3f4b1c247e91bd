/** The state that the paths of one group of cases share: its statements, its directory and its results. */
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ConnectionOptions } from "mysql2/promise";
import { getErrorMessage } from "../../utils/errorMessage";
import { findFilesContainingText, PlainTextWatcher } from "../kit/backup/plainTextSearch";
import { openConnection } from "../kit/process/query";
import { MARKER, type CaseGroup } from "./generator/cases";
import type { Stage } from "./generator/features";
import type { ServerOptions } from "./generator/serverOptions";
import { findDifferences, formatDifference, identifyFact, type Difference, type Fact } from "./oracle/facts";
import { observeServer, QUERY_FAILED } from "./oracle/observe";
import { judgeDifference, type Excuses } from "./oracle/verdict";

export const PATH_NAMES = [
  "physical",
  "differential",
  "snapshot",
  "adopt",
  "replay",
  "skip",
  "dump",
  "encrypt",
  "member",
  "databases",
  "tables",
  "into",
  "selective",
  "import",
  "init",
  "migration",
  "site",
  "encryptingSite",
] as const;
export type PathName = (typeof PATH_NAMES)[number];

/** The data of a source after a stage. */
export interface Expectation {
  readonly facts: readonly Fact[];
  readonly replicaDifferences: readonly Difference[];
}

export type Expectations = Readonly<Record<Exclude<Stage, "prepared">, Expectation>>;

export const narrowExpectation = (expected: Expectation, isKept: (fact: Fact) => boolean): Expectation => ({
  ...expected,
  facts: expected.facts.filter(isKept),
});

export class GroupRun {
  readonly faults: string[] = [];
  readonly databases: readonly string[];
  readonly accounts: readonly string[];
  readonly finalOptions: ServerOptions;
  private readonly watcher = new PlainTextWatcher(MARKER);
  private readonly exposedFiles = new Set<string>();

  constructor(
    readonly group: CaseGroup,
    readonly directory: string,
    private readonly paths: readonly PathName[],
    /** Is added to every port and subnet, so that groups can run concurrently. */
    readonly offset: number,
  ) {
    this.databases = group.cases.map(({ database }) => database);
    this.accounts = group.cases.flatMap(({ accounts }) => accounts);
    this.finalOptions = { ...group.options.initial, ...group.options.changed };
  }

  includes(...paths: PathName[]): boolean {
    return paths.some((path) => this.paths.includes(path));
  }

  /** Returns those of the differences that one of the cases accepts. */
  selectAccepted(...differences: readonly string[]): string[] {
    return differences.filter((one) => this.group.cases.some(({ accepts }) => accepts.includes(one)));
  }

  createDirectory(name: string): string {
    const directory = mkdtempSync(join(this.directory, `${name}-`));
    if (this.group.isEncrypted && (name === "volume" || name === "job")) this.forbidPlainRows(directory);
    return directory;
  }

  /** From now on, it is a fault if any file in the directory contains the marker at any time. */
  forbidPlainRows(directory: string): void {
    this.watcher.watch(directory);
  }

  /** Shows that the search works, by requiring it to find the marker in a matching file of unencrypted data. */
  async requirePlainRows(directory: string, files: RegExp): Promise<void> {
    const found = (await findFilesContainingText(directory, MARKER)).find((file) => files.test(file));
    if (found === undefined) this.addFault("marker", `the search found no plain rows in ${String(files)}`);
    else this.log(`marker: found, as expected, in the unencrypted ${found}`);
  }

  /** @param label the path that has just ended. Others may be running at the same time */
  private reportPlainRows(label: string, files: readonly string[]): void {
    for (const file of files.filter((one) => !this.exposedFiles.has(one))) {
      this.exposedFiles.add(file);
      this.addFault(label, `plain rows were written to ${file}`);
    }
  }

  async close(): Promise<void> {
    this.reportPlainRows("marker", await this.watcher.close());
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Runs a path if it was selected. An error counts as a fault, and does not stop the other paths. */
  async runPath(path: PathName, work: () => Promise<void>): Promise<void> {
    if (!this.includes(path)) return;
    await work().catch((error: unknown) => this.addFault(path, getErrorMessage(error)));
    this.reportPlainRows(path, await this.watcher.search());
  }

  log(text: string): void {
    console.log(`[seed ${this.group.firstSeed}, ${process.uptime().toFixed(0)} s] ${text}`);
  }

  addFault(label: string, text: string): void {
    this.faults.push(`${label}: ${text}`);
    this.log(`FAULT ${label}: ${text}`);
  }

  /** Runs each case's statements in a session of its own. */
  async runStage(
    login: ConnectionOptions,
    stage: Stage,
    isSelected = (_statement: string) => true,
  ): Promise<void> {
    for (const { database, statements } of this.group.cases) {
      const connection = await openConnection(login);
      try {
        for (const statement of statements[stage].filter(isSelected))
          await connection.query(statement).catch((error: unknown) => {
            throw new Error(
              `MySQL rejected a statement of ${database}: ${getErrorMessage(error)}\n${statement}`,
            );
          });
      } finally {
        connection.destroy();
      }
    }
  }

  observe(login: ConnectionOptions): Promise<Fact[]> {
    return observeServer(login, this);
  }

  /** A query that failed on the source too would compare as equal, so it is a fault of the test. */
  async observeSource(login: ConnectionOptions): Promise<Fact[]> {
    const facts = await this.observe(login);
    for (const fact of facts)
      if (fact.value.startsWith(QUERY_FAILED))
        this.addFault("source", `${identifyFact(fact)}: ${fact.value}`);
    return facts;
  }

  compare(
    label: string,
    expected: Expectation,
    actual: readonly Fact[],
    excuses: Partial<Excuses> = {},
  ): void {
    const { facts, replicaDifferences } = expected;
    if (facts.length === 0) this.addFault(label, "there is nothing to compare");
    const counts = { accepted: 0, "as on a replica": 0, fault: 0 };
    for (const difference of findDifferences(facts, actual)) {
      const verdict = judgeDifference(difference, {
        warnings: [],
        accepted: [],
        isReplica: false,
        replicaDifferences,
        ...excuses,
      });
      counts[verdict] += 1;
      if (verdict === "fault") this.addFault(label, formatDifference(difference));
    }
    this.log(
      `${label}: compared ${facts.length} facts. Differences: ${counts.accepted} accepted, ${counts["as on a replica"]} as on a replica, ${counts.fault} unexplained`,
    );
  }
}
