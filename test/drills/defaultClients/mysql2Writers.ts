/** Writes numbered rows through a mysql2 pool, without setting any timeout. See index.ts. */
import { setTimeout as sleep } from "node:timers/promises";
import { createPool } from "mysql2/promise";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { DefaultClientSettings } from "./index";

const { login, ca, insert, run, writers, maxRows, pauseMs } = JSON.parse(
  process.env["SETTINGS"] ?? "",
) as DefaultClientSettings;
const pool = createPool({ ...login, ssl: { ca } });

async function writeRows(writer: number): Promise<void> {
  for (let seq = 0; seq < maxRows; seq++) {
    const result = await pool.query(insert, [run, writer, seq]).then(
      () => ({ outcome: "ok" }),
      (error: unknown) => ({ outcome: "unknown", error: getErrorMessage(error) }),
    );
    console.log(JSON.stringify({ writer, seq, at: Date.now(), ...result }));
    await sleep(pauseMs);
  }
}

void Promise.all(Array.from({ length: writers }, (_, writer) => writeRows(writer))).then(() => pool.end());
