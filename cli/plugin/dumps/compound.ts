/** Under another delimiter, the client sends several statements at once, and the server separates them. Pure. */
import {
  createsStoredProgram,
  describeStatement,
  keepOnlyNewlines,
  tokeniseStatement,
  type SqlStatement,
} from "../../../lib/sqlDump/statements";

/** Returns parts that give the statement's text when they are joined with semicolons. */
export function splitCompoundStatement(statement: SqlStatement): SqlStatement[] {
  const { text, delimiter } = statement;
  if (delimiter === ";" || !text.includes(";")) return [statement];
  const parts: SqlStatement[] = [];
  let [start, line] = [0, statement.line];
  const addPart = (end: number): void => {
    const fragment = { ...statement, text: text.slice(start, end), line, target: undefined };
    parts.push({ ...fragment, ...describeStatement(fragment) });
    [start, line] = [end + 1, line + keepOnlyNewlines(fragment.text).length];
  };
  for (const token of tokeniseStatement(statement)) if (token.text === ";") addPart(token.start);
  addPart(text.length);
  return joinProgramBodies(parts);
}

/** The last fragment of every compound body starts with END or UNTIL, and no other statement does. */
function joinProgramBodies(fragments: readonly SqlStatement[]): SqlStatement[] {
  const parts: SqlStatement[] = [];
  let programAt = -1;
  for (const fragment of fragments) {
    const altersEvent = fragment.verb === "ALTER" && fragment.target?.kind === "EVENT";
    if (createsStoredProgram(fragment) || (altersEvent && programAt < 0)) programAt = parts.length;
    parts.push(fragment);
    const program = parts[programAt];
    if (program === undefined || !/^(END|UNTIL)$/.test(fragment.verb)) continue;
    const rest = parts.splice(programAt + 1).map(({ text }) => `;${text}`);
    parts[programAt] = { ...program, text: program.text + rest.join("") };
  }
  return parts;
}
