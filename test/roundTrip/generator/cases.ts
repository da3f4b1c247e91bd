/** Generates cases. Each has its own database, accounts and history, so that many can share a server. Pure. */
import { SeededRandom } from "../../sim/random";
import { COLUMN_TYPES, VECTOR_TYPE } from "./columns";
import { FEATURES, type FeatureContext, type Stage, type StageStatements } from "./features";
import { RandomTable, TABLE_LAYOUTS } from "./randomTable";
import { generateServerOptions, type OptionHistory, type ServerOptions } from "./serverOptions";

/** A transaction between `history` and `later` that a restore is asked to skip. */
export interface Mistake {
  readonly table: string;
  readonly statement: string;
  /** The row events of `later` carry some of the mistake's effects. */
  readonly hasConflict: boolean;
}

export interface GeneratedCase {
  readonly database: string;
  /** An unused name, on which the definer of the stored programs also has privileges. */
  readonly copyDatabase: string;
  readonly accounts: readonly string[];
  readonly statements: Readonly<Record<Stage, readonly string[]>>;
  readonly mistake: Mistake;
  /** The differences that these statements can cause in a copy (oracle/reports.ts). Any other is a fault. */
  readonly accepts: readonly string[];
}

export interface CaseGroup {
  readonly firstSeed: number;
  readonly options: OptionHistory;
  /** Whether the clusters have `spec.encryption`. One of any three consecutive groups of the usual sizes does. */
  readonly isEncrypted: boolean;
  readonly cases: readonly GeneratedCase[];
}

/** Generates the cases with the seeds from `firstSeed` on. That seed also selects the server options. */
export function generateCaseGroup(firstSeed: number, count: number, series: string): CaseGroup {
  const options = generateServerOptions(firstSeed);
  const finalOptions = { ...options.initial, ...options.changed };
  return {
    firstSeed,
    options,
    isEncrypted: firstSeed % 3 === 1,
    cases: Array.from({ length: count }, (_, at) => generateCase(firstSeed + at, finalOptions, series)),
  };
}

const DATABASE_OPTIONS = ["", "COLLATE utf8mb4_general_ci", "COLLATE utf8mb4_bin", "CHARSET latin1"];
const ACCOUNT_OPTIONS = [
  "",
  "PASSWORD EXPIRE INTERVAL 900 DAY",
  "FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME 1",
];
/** A fixed clock makes the statements give the same rows on every server. */
const SESSION_SETUP = ["SET NAMES utf8mb4", "SET timestamp = 1772323200.25"];

function generateCase(seed: number, options: ServerOptions, series: string): GeneratedCase {
  const random = new SeededRandom(seed);
  const [database, copyDatabase] = [`case${seed}db`, `copy${seed}db`];
  const context = { random, seed, database, options, series };
  const { mistake, ...ledger } = generateLedger(context);
  const parts: StageStatements[] = [
    ledger,
    ...FEATURES.flatMap(([feature, probability]) => (random.chance(probability) ? [feature(context)] : [])),
    ...["item", random.pick(["Order", "règle", "two words-"]), "added"].map((name) =>
      generateTable(context, name),
    ),
    generateMarkedRows(context),
  ];
  const collect = (stage: Stage): string[] => [
    `USE ${database}`,
    ...SESSION_SETUP,
    ...parts.flatMap((part) => part[stage] ?? []),
  ];
  const initial = [
    `CREATE DATABASE ${database} ${random.pick(DATABASE_OPTIONS)}`,
    `CREATE USER owner${seed} IDENTIFIED BY 'First-1', reader${seed} IDENTIFIED BY 'First-1' ${random.pick(ACCOUNT_OPTIONS)}`,
    `CREATE ROLE role${seed}`,
    ...[database, copyDatabase].map((name) => `GRANT ALL ON ${name}.* TO owner${seed}`),
    ...collect("initial"),
  ];
  return {
    database,
    copyDatabase,
    accounts: ["owner", "reader", "role"].map((name) => `${name}${seed}`),
    statements: {
      initial,
      prepared: collect("prepared"),
      history: collect("history"),
      later: collect("later"),
    },
    mistake,
    accepts: Object.entries(CAUSES).flatMap(([difference, [cause, ...stages]]) =>
      stages.flatMap(collect).some((statement) => cause.test(statement)) ? [difference] : [],
    ),
  };
}

/** For each difference that a case may accept, the statements that cause it and their stages. */
const CAUSES: Readonly<Record<string, readonly [RegExp, ...Stage[]]>> = {
  generatedValues: [/^CREATE TABLE session\d.* STORED/, "initial", "history"],
  definers: [/ DEFINER=/, "initial", "history"],
  secondaryPasswords: [/RETAIN CURRENT PASSWORD/, "history"],
  changesSinceCopy: [/^(GRANT|REVOKE|ALTER USER) | EVENT /, "history"],
};

/** The table called `added` is created after the first backup. */
function generateTable({ random, seed, series }: FeatureContext, name: string): StageStatements {
  const types = series.startsWith("8") ? COLUMN_TYPES : [...COLUMN_TYPES, VECTOR_TYPE];
  const table = new RandomTable(random, `\`${name}${seed}\``, random.pick(TABLE_LAYOUTS), types);
  const initial = table.create();
  const history = [...table.write(), ...table.alter(), ...table.write()];
  const later = table.write();
  return name === "added" ? { history: [...initial, ...history], later } : { initial, history, later };
}

/** Every stage writes rows with this text, which no file of an encrypted cluster may contain. */
export const MARKER = "plain-row-marker";

/** No statement contains the marker, so it is found only where rows are stored. */
function generateMarkedRows({ seed, database }: FeatureContext): StageStatements {
  const table = `${database}.marked${seed}`;
  const insert = (id: number): string =>
    `INSERT INTO ${table} (id, note) VALUES (${id}, REPLACE('${MARKER.replaceAll("-", " ")}', ' ', '-'))`;
  return {
    initial: [`CREATE TABLE ${table} (id INT PRIMARY KEY, note VARCHAR(40))`, insert(1)],
    history: [insert(2), `ALTER TABLE ${table} ADD KEY (note)`],
    later: [insert(3), `DELETE FROM ${table} WHERE id = 1`],
  };
}

function generateLedger({ random, seed, database }: FeatureContext): StageStatements & { mistake: Mistake } {
  const table = `${database}.ledger${seed}`;
  const [keyType, key] = random.pick([
    ["INT", "PRIMARY KEY (id)"],
    ["VARCHAR(9)", "PRIMARY KEY (id)"],
    ["DECIMAL(9,2)", "PRIMARY KEY (region, id)"],
    ["BIGINT", "UNIQUE KEY (id)"],
  ] as const);
  const [statement, hasConflict] = random.pick([
    [`UPDATE ${table} SET price = 0 WHERE id > 1`, false],
    [`DELETE FROM ${table} WHERE id = 2`, false],
    [`UPDATE ${table} SET id = 8 WHERE id = 3`, false],
    [`UPDATE ${table} SET price = 0`, true],
    [`ALTER TABLE ${table} DROP price`, true],
    [`ALTER TABLE ${table} MODIFY price INT AFTER stock`, true],
  ] as const);
  return {
    initial: [
      `CREATE TABLE ${table} (id ${keyType} NOT NULL, region INT NOT NULL DEFAULT 1, price INT, stock INT, ${key})`,
      `INSERT INTO ${table} (id, price, stock) VALUES (1, 10, 5), (2, 20, 5), (3, 30, 5)`,
    ],
    mistake: { table, statement, hasConflict },
    later: [`UPDATE ${table} SET stock = 4 WHERE id = 1`, `INSERT INTO ${table} (id, stock) VALUES (4, 7)`],
  };
}
