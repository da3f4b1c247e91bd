/**
 * Runs EXPLAIN on an untrusted statement. MySQL may call functions while planning, so it runs with the
 * application's privileges, with multiple statements disabled, and in a transaction that is never committed.
 */
import { errorText } from "../../api/kinds/errorText";
import { withTimeout } from "../timeout";
import { connect } from "./connect";
import type { MysqlOptions } from "./options";

const LIMIT_MS = 5_000;

export interface Planned {
  readonly plan?: string;
  readonly noPlan?: string;
}

/** Never rejects. */
export async function explain(
  { secrets, paths }: Pick<MysqlOptions, "secrets" | "paths">,
  statement: string,
  database: string | undefined,
): Promise<Planned> {
  try {
    const { app } = await secrets();
    if (app === undefined)
      return { noPlan: "EXPLAIN runs as the application account, and this cluster has none" };
    const { username: user, password } = app;
    const connection = await connect({
      socketPath: paths.socket,
      user,
      password,
      ...(database !== undefined && { database }),
      multipleStatements: false,
    });
    try {
      await connection.query(`SET SESSION autocommit = 0, max_execution_time = ${LIMIT_MS}`);
      const late = (): Error => new Error(`EXPLAIN did not finish within ${LIMIT_MS / 1_000} s`);
      const [rows] = await withTimeout(connection.query(`EXPLAIN FORMAT=TREE ${statement}`), LIMIT_MS, late);
      const [first] = rows as Readonly<Record<string, unknown>>[];
      return { plan: String(Object.values(first ?? {})[0] ?? "").trimEnd() };
    } finally {
      connection.destroy();
    }
  } catch (error) {
    return { noPlan: errorText(error) };
  }
}
