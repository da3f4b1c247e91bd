/**
 * Runs EXPLAIN on an untrusted statement. MySQL may call functions while planning, so it runs with the
 * application's privileges, with multiple statements disabled, and in a transaction that is never committed.
 */
import { getErrorMessage } from "../../utils/errorMessage";
import { withTimeout } from "../runtime/timeout";
import { connectToMysqld } from "./connections/connect";
import type { ManagedMysqldOptions } from "./options";

const TIMEOUT_MS = 5_000;

export interface ExplainResult {
  readonly plan?: string;
  readonly noPlan?: string;
}

/** Never rejects. */
export async function explainAsApplicationUser(
  { secrets, paths }: Pick<ManagedMysqldOptions, "secrets" | "paths">,
  statement: string,
  database: string | undefined,
): Promise<ExplainResult> {
  try {
    const { app } = await secrets();
    if (app === undefined)
      return { noPlan: "EXPLAIN runs as the application account, and this cluster has none" };
    const { username: user, password } = app;
    const connection = await connectToMysqld({
      socketPath: paths.socket,
      user,
      password,
      ...(database !== undefined && { database }),
      multipleStatements: false,
    });
    try {
      await connection.query(`SET SESSION autocommit = 0, max_execution_time = ${TIMEOUT_MS}`);
      const createTimeoutError = (): Error =>
        new Error(`EXPLAIN did not finish within ${TIMEOUT_MS / 1_000} s`);
      const [rows] = await withTimeout(
        connection.query(`EXPLAIN FORMAT=TREE ${statement}`),
        TIMEOUT_MS,
        createTimeoutError,
      );
      const [first] = rows as Readonly<Record<string, unknown>>[];
      return { plan: String(Object.values(first ?? {})[0] ?? "").trimEnd() };
    } finally {
      connection.destroy();
    }
  } catch (error) {
    return { noPlan: getErrorMessage(error) };
  }
}
