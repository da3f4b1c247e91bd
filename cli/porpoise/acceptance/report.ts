/** The results of the acceptance test, and their text form. Pure. */
import { formatTextTable, type TextColouriser } from "../../plugin/framework/output";

/** The field names are part of the JSON output. */
export interface CheckResult {
  readonly name: string;
  readonly result: "pass" | "fail" | "skipped";
  /** What was observed, or why the check did not run. */
  readonly message: string;
  /** Absent if the check passed. */
  readonly remedy?: string;
}

/** A failure with a more specific remedy than that of its check. */
export class CheckFailure extends Error {
  constructor(
    message: string,
    readonly remedy: string,
  ) {
    super(message);
  }
}

const STYLES = { pass: "good", fail: "bad", skipped: "dim" } as const;

/** A remedy that applies to consecutive checks is printed once, after the last of them. */
export function formatAcceptanceReport(checks: readonly CheckResult[], colourise: TextColouriser): string[] {
  const rows = checks.flatMap(({ name, result, message, remedy }, index) => {
    const showsRemedy = remedy !== undefined && remedy !== checks[index + 1]?.remedy;
    const [first = "", ...more] = [...message.split("\n"), ...(showsRemedy ? [`Remedy: ${remedy}`] : [])];
    return [[name, colourise(STYLES[result], result), first], ...more.map((line) => ["", "", line])];
  });
  const count = (wanted: CheckResult["result"]) => checks.filter(({ result }) => result === wanted).length;
  return [
    ...formatTextTable([["CHECK", "RESULT", "DETAILS"], ...rows]),
    "",
    `${count("pass")} passed, ${count("fail")} failed, ${count("skipped")} skipped`,
  ];
}
