/**
 * Finds the generated columns, indexes and checks of a table whose values depend on the session that writes a
 * row (ADR 107). It reads the output of SHOW CREATE TABLE, which has one line for each of them. Pure.
 */

export interface TableElement {
  readonly kind: "column" | "stored" | "virtual" | "check" | "unique" | "index";
  /** The quoted name. */
  readonly name: string;
  /** The line without its indentation and its comma. */
  readonly text: string;
  /** The expression or the key parts, in parentheses. It is empty for an ordinary column. */
  readonly expression: string;
  readonly isTimestamp: boolean;
}

export interface TableExpressions {
  readonly hasExpressions: boolean;
  readonly usesTimeZone: boolean;
  readonly zoneDependent: readonly TableElement[];
  /** Also includes what depends on `lc_time_names` or `div_precision_increment`. */
  readonly sessionDependent: readonly TableElement[];
  /** For each column that is not generated, whether it is a TIMESTAMP. */
  readonly timestampFields: readonly boolean[];
}

const QUOTED = /`(?:[^`]|``)*`|'(?:[^'\\]|\\.)*'/gs;
const ZONE_FUNCTION = /from_unixtime\(/i;
const SESSION_FUNCTION = /(?:from_unixtime|monthname|dayname|date_format)\(| \/ /i;

/** Keeps all positions, but hides the contents of names and strings from the patterns. */
const maskQuoted = (text: string): string =>
  text.replace(QUOTED, (quoted) => quoted.charAt(0).repeat(quoted.length));

/** Each pattern ends where the expression starts. */
const KIND_PATTERNS: readonly (readonly [TableElement["kind"], RegExp])[] = [
  ["stored", /^`.* GENERATED ALWAYS AS (?=.*\) STORED)/],
  ["virtual", /^`.* GENERATED ALWAYS AS /],
  ["column", /^`.*/],
  ["check", /^CONSTRAINT `+ CHECK (?!.*NOT ENFORCED)/],
  ["unique", /^(?:UNIQUE KEY `+|PRIMARY KEY) /],
  ["index", /^KEY `+ /],
];

function parseElement(line: string): TableElement[] {
  const text = line.replace(/^ {2}|,$/g, "");
  const masked = maskQuoted(text);
  for (const [kind, pattern] of KIND_PATTERNS) {
    const start = pattern.exec(masked)?.[0].length;
    if (start === undefined) continue;
    const name = text.slice(0, start).match(QUOTED)?.[0] ?? "`PRIMARY`";
    const expression = text.slice(start, masked.lastIndexOf(")") + 1);
    return [{ kind, name, text, expression, isTimestamp: /^`+ timestamp\b/.test(masked) }];
  }
  return [];
}

export const isIndexElement = ({ kind }: TableElement): boolean => kind === "index" || kind === "unique";

/** Only a functional key part starts with a parenthesis. */
const isComputed = (element: TableElement): boolean =>
  isIndexElement(element) ? /[(,]\(/.test(maskQuoted(element.expression)) : element.kind !== "column";

/** One pass is enough, because an expression can refer only to generated columns that precede it. */
function selectDependent(elements: readonly TableElement[], functions: RegExp): TableElement[] {
  const timestamps = new Set(elements.filter((one) => one.isTimestamp).map(({ name }) => name.toLowerCase()));
  const dependentColumns = new Set<string>();
  return elements.filter((element) => {
    const { kind, name, expression, isTimestamp } = element;
    const mentions = (names: ReadonlySet<string>): boolean =>
      expression.match(QUOTED)?.some((one) => names.has(one.toLowerCase())) === true;
    const isDependent =
      mentions(dependentColumns) ||
      (isComputed(element) &&
        (isTimestamp || mentions(timestamps) || functions.test(maskQuoted(expression))));
    if (isDependent && (kind === "stored" || kind === "virtual")) dependentColumns.add(name.toLowerCase());
    return isDependent;
  });
}

export function analyseExpressions(definition: string): TableExpressions {
  const elements = definition.split("\n").flatMap(parseElement);
  const zoneDependent = selectDependent(elements, ZONE_FUNCTION);
  return {
    hasExpressions: elements.some(isComputed),
    // A virtual column without an index is computed only when it is read.
    usesTimeZone: zoneDependent.some(({ kind }) => kind !== "virtual"),
    zoneDependent,
    sessionDependent: selectDependent(elements, SESSION_FUNCTION),
    timestampFields: elements.filter(({ kind }) => kind === "column").map((one) => one.isTimestamp),
  };
}
