/** Follows one session variable through a dump's SET statements, which often save and restore it. Pure. */
import { unquoteSqlName, type SqlToken } from "../../api/mysql/sqlTokens";

export class SessionVariable {
  /** The value in lower case, or undefined while the session has its initial value. */
  value: string | undefined;
  private readonly savedValues = new Map<string, string | undefined>();
  private readonly assignment: RegExp;

  /** @param shorthand a pattern for the keywords that also set the variable, as in SET NAMES */
  constructor(name: string, shorthand = "(?!)") {
    const variable = `(?:@ @ )?(?:(?:session|local) (?:\\. )?)?${name}`;
    this.assignment = new RegExp(
      `(?:\\bset|,) (?:@ (\\w+) (?:: )?= ${variable}\\b|(?:${variable} (?:: )?=|${shorthand}) (?:(?:if(?:null)? \\( )?@ (\\w+)|(\\S+)))`,
      "g",
    );
  }

  /** Takes the tokens of a SET statement, and returns whether the statement assigns to the variable. */
  follow(tokens: Iterable<SqlToken>): boolean {
    const words = Array.from(tokens, (token) => unquoteSqlName(token).replaceAll(" ", "_")).join(" ");
    const before = this.value;
    let isAssigned = false;
    for (const [, saved, restored, value] of words.toLowerCase().matchAll(this.assignment)) {
      if (saved !== undefined) this.savedValues.set(saved, before);
      else if (restored !== undefined) this.value = this.savedValues.get(restored);
      else this.value = value === "default" ? undefined : value;
      isAssigned ||= saved === undefined;
    }
    return isAssigned;
  }
}
