/** Finds the views and stored programs that a dump uses while it loads, which needs their definers' privileges. Pure. */
import { StatementEditor } from "../../../lib/sqlDump/editor";
import { decodeSqlName, type SqlStatement } from "../../../lib/sqlDump/statements";

/** Only the start of a statement is searched, because the rest of a longer one consists of rows. */
const MAX_SEARCHED_BYTES = 8_192;
const PRECEDES_TABLE = /^(FROM|JOIN|INTO|INSERT|REPLACE|UPDATE|IGNORE|TABLES?|\(|,)$/;

/** `use` is the kind of a view or routine, or the event that fires a table's triggers. */
const toKey = (use: string, db: string | undefined, name: string): string =>
  JSON.stringify([use, db, name.toLowerCase()]);

const listTriggerEvents = (word: string): string[] =>
  word === "REPLACE" ? ["INSERT", "DELETE"] : /^(INSERT|UPDATE|DELETE)$/.test(word) ? [word] : [];

/** The result may include columns and built-in functions. */
function listUsedKeys(editor: StatementEditor, db: string | undefined, charset: string): string[] {
  const tableUses = ["VIEW", ...new Set(editor.words.flatMap(listTriggerEvents))];
  const keys = editor.tokens.flatMap((token, at) => {
    if (token.kind === "symbol") return [];
    const qualifier = editor.word(at - 1) === "." ? editor.tokens[at - 2] : undefined;
    const previous = editor.word(at - (qualifier ? 3 : 1));
    const uses = [
      ...(previous === "CALL" ? ["PROCEDURE"] : []),
      ...(editor.word(at + 1) === "(" ? ["FUNCTION"] : []),
      ...(PRECEDES_TABLE.test(previous) ? tableUses : []),
    ];
    // A dump without USE may still name its default database.
    const databases = qualifier ? [decodeSqlName(qualifier, charset), undefined] : [db];
    return uses.flatMap((use) => databases.map((one) => toKey(use, one, decodeSqlName(token, charset))));
  });
  return [...new Set(keys)];
}

export class ObjectUse<Definition> {
  /** The line on which each object is first used. */
  readonly firstLines = new Map<Definition, number>();
  private readonly definitions = new Map<string, { object: Definition; uses: readonly string[] }[]>();
  /** The keys that have been followed since the last definition. */
  private readonly followed = new Set<string>();

  define(object: Definition, statement: SqlStatement, editor: StatementEditor, db: string | undefined): void {
    const { kind = "", name = "", table } = statement.target ?? {};
    const uses = listUsedKeys(editor, db, statement.charset);
    // MySQL opens the views and functions of a new view.
    if (kind === "VIEW") this.follow(uses, statement.line);
    const key = toKey(
      table === undefined ? kind : editor.word(editor.words.indexOf("ON") - 1),
      db,
      table ?? name,
    );
    const otherTriggers = table === undefined ? [] : (this.definitions.get(key) ?? []);
    this.definitions.set(key, [...otherTriggers, { object, uses }]);
    this.followed.clear();
  }

  run(statement: SqlStatement, defaultDatabase: string | undefined): void {
    if (this.definitions.size === 0) return;
    const { verb, target, line, charset } = statement;
    const text = statement.text.slice(0, MAX_SEARCHED_BYTES);
    // Most statements only insert literals, and need not be tokenised.
    const keys =
      target && !/\b(SELECT|UPDATE|DELETE)\b|(?<!VALUES)\b\(/i.test(text)
        ? listTriggerEvents(verb).map((event) => toKey(event, target.db ?? defaultDatabase, target.name))
        : listUsedKeys(new StatementEditor({ ...statement, text }), defaultDatabase, charset);
    this.follow(keys, line);
  }

  private follow(keys: readonly string[], line: number): void {
    const pending = new Set(keys);
    for (const key of pending)
      for (const { object, uses } of this.followed.has(key) ? [] : (this.definitions.get(key) ?? [])) {
        this.followed.add(key);
        if (!this.firstLines.has(object)) this.firstLines.set(object, line);
        for (const used of uses) pending.add(used);
      }
  }
}
