/**
 * Stored procedures that let root kill other users' connections and queries. Granting CONNECTION_ADMIN
 * instead would also let root bypass fencing.
 */
import { quoteStringList } from "../../../api/mysql/quote";

interface Procedure {
  readonly name: string;
  readonly statements: readonly string[];
}

/** Only the agents may kill connections of `systemUsers`. */
export function buildKillProcedures(systemUsers: readonly string[]): Procedure[] {
  const spared = quoteStringList([...systemUsers, "system user", "event_scheduler"]);
  return (["connection", "query"] as const).map((what) => {
    const name = `porpoise.kill_${what}`;
    const body = [
      "DECLARE owner VARCHAR(288)",
      "SELECT user INTO owner FROM information_schema.processlist WHERE id = connection_id",
      `IF owner IS NULL THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'There is no such connection'; END IF`,
      `IF owner IN (${spared}) THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'This connection is Porpoise''s own'; END IF`,
      `KILL ${what.toUpperCase()} connection_id`,
    ];
    return {
      name,
      statements: [
        `DROP PROCEDURE IF EXISTS ${name}`,
        `CREATE PROCEDURE ${name}(connection_id BIGINT UNSIGNED) SQL SECURITY DEFINER BEGIN ${body.join("; ")}; END`,
      ],
    };
  });
}
