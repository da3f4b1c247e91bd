/** Generates docs/admission.md from rows.ts. */
import { ANNOTATION, FINALIZER, LABEL } from "../../../api/kinds/labels";
import { OF_ACCOUNTS } from "./accountRows";
import { OF_BACKUPS, OF_RESTORES } from "./backupRows";
import { BESIDE } from "./beside";
import { BY_SCHEMA } from "./bySchema";
import { ADVICE, OF_CLUSTERS, OF_OPERATIONS, OF_OPTIONS, OF_VALUES, type Row } from "./rows";

const INTRODUCTION = `# What admission refuses

When \`kubectl apply\` is refused, the answer says what is wrong, what it got, and what to do, for all problems of
the object at once. An accepted object is answered with warnings: \`advice\`, and the \`plan\` of what the change
will do ([changes.md](changes.md)). With \`--dry-run=server\` that is all that happens.

**Waivers.** Where the table names one, the annotation \`${ANNOTATION.allow}: x\` allows the change anyway; several are
separated by commas. Set it in the same \`kubectl apply\`, and remove it afterwards.

**Not supported yet** are the fields that are marked so in [api.md](api.md). They are refused, never ignored.
`;

const AFTER = `## When the webhooks do not answer

- Rules that are in the schema apply even without webhooks, and to \`kubectl scale\`.
- The controller checks the other rules again. If a change breaks one, the condition \`Stalled\` says so, and the
  change is not carried out. You can take it back.
- The controller does not check the number of living voters again (the primary itself removes none that is needed),
  nor the names of other clusters (their objects are [left alone](deletion.md#object-ownership)).

A new release never refuses what an existing cluster already has: an option that it reserves keeps its value there.
Nothing is refused because of something that admission cannot read within two seconds, except an operation on a
cluster in another namespace.

## What admission adds

| To | It adds |
|---|---|
| everything except a MySQLOperation, MySQLBackupSchedule, MySQLBackupStore and MySQLReadPool | the finalizer \`${FINALIZER}\` |
| everything that is about a cluster | the label \`${LABEL.cluster}\` |
| a MySQLOperation, MySQLBackup and MySQLRestore | the annotation \`${ANNOTATION.requestedBy}\` with the user who creates it, whatever the object says |

[api.md](api.md) has all other defaults.
`;

/** Returns the page as unformatted Markdown. */
export function admissionPage(): string {
  return [
    INTRODUCTION,
    ...section("MySQLCluster", OF_CLUSTERS),
    ...section("Mistyped values", OF_VALUES),
    ...section("Options of `spec.config`", OF_OPTIONS),
    ...section("MySQLOperation", OF_OPERATIONS),
    ...section("MySQLUser and MySQLDatabase", OF_ACCOUNTS),
    ...section("Backups", OF_BACKUPS),
    ...section("MySQLRestore", OF_RESTORES),
    "## Advice",
    "",
    "An answer has at most 20 pieces of advice and plan. A long one continues on the next line, after `…`.",
    "",
    "| For | Answer |",
    "|---|---|",
    ...ADVICE.map(({ what, says }) => `| ${what} | ${code(says)} |`),
    "",
    AFTER,
  ].join("\n");
}

function section(title: string, rows: readonly Row[]): string[] {
  const hasWaiver = rows.some(({ waiver }) => waiver !== undefined);
  const head = ["Refused", "Answer", "In the schema", ...(hasWaiver ? ["Waiver"] : [])];
  const lines = rows.map(({ what, says, waiver }) => {
    const cells = [what, code(says), isInSchema(says) ? "yes" : ""];
    return [...cells, ...(hasWaiver ? [waiver === undefined ? "" : code(waiver)] : [])];
  });
  const table = [head, head.map(() => "---"), ...lines].map((cells) => `| ${cells.join(" | ")} |`);
  return [`## ${title}`, "", ...table, ""];
}

const isInSchema = (line: string): boolean => [...BY_SCHEMA, ...BESIDE].some(({ says }) => says === line);

const code = (text: string): string => `\`${text.replaceAll("|", "\\|")}\``;
