import assert from "node:assert/strict";
import { findReplacementProblems } from "../../api/mysql/replacementStatements";
import { translateMariadbStatement } from "../../workloads/link/mariadbStatements";
import { decideStatement } from "../../workloads/link/statementScope";

export const REPLICATED_STATEMENT_CORPUS = [
  "SET STATEMENT a=1 FOR GRANT SELECT ON *.* TO 'r'@'%' -- note\n",
  "DROP /*!40005 TEMPORARY */ TABLE IF EXISTS `a``b`, other.t /* note */",
  'RENAME TABLE "other".a TO other.b, a TO b',
  "CREATE DEFINER=`a`@`%` TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 0",
  "ALTER TABLE t ADD a TEXT COLLATE utf8mb4_uca1400_ai_ci DEFAULT 'it\\'s', RENAME TO u",
].map((sql) => Buffer.from(sql));

/** An error would stop replication at a point that no operation can skip. */
export function checkReplicatedStatement(bytes: Buffer): void {
  const sql = bytes.toString("latin1");
  assert.doesNotThrow(() => {
    decideStatement(translateMariadbStatement(sql), "shop", {
      lowerCaseTableNames: "0",
      databases: ["shop"],
    });
    findReplacementProblems([sql]);
  });
}
