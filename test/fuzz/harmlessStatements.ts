import assert from "node:assert/strict";
import { areHarmlessStatements } from "../../agent/binlog/harmlessStatements";

export const HARMLESS_STATEMENT_CORPUS = [
  "/* a */ /*!40101 FLUSH */ -- b\n# c\nTABLES t",
  "ALTER TABLE `a``b`.t REPAIR PARTITION ALL",
  "t ANALYZE PARTITION p",
  "optimize\ttable t",
].map((sql) => Buffer.from(sql));

/** No text in a comment or a name may change the verdict on a statement. */
export function checkHarmlessStatement(bytes: Buffer): void {
  const text = bytes.toString("latin1");
  assert.doesNotThrow(() => areHarmlessStatements([text]));
  const line = text.replaceAll("\n", " ");
  for (const comment of [`/* ${text.replaceAll("*/", "* /")} */`, `#${line}\n`, `-- ${line}\n`]) {
    assert.ok(areHarmlessStatements([`${comment}FLUSH${comment}STATUS`]));
    assert.ok(!areHarmlessStatements([`${comment}DROP${comment}TABLE t`]));
  }
  assert.ok(!areHarmlessStatements([`ALTER TABLE \`${text.replaceAll("`", "``")}\` DROP PARTITION p`]));
  assert.ok(!areHarmlessStatements(["BEGIN", text, "COMMIT"]));
}
