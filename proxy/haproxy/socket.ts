/** A client for HAProxy's admin socket. HAProxy closes the connection after each response. */
import { connect } from "node:net";
import { join } from "node:path";
import { ORDERS } from "../../api/wire/proxy";

/** HAProxy normally responds within a millisecond. */
const LIMIT_MS = 2_000;

/** Sends all commands in one request. @throws Error if HAProxy does not respond. */
export function order(run: string, commands: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const parts: Buffer[] = [];
    const connection = connect(join(run, ORDERS), () => connection.write(`${commands.join("; ")}\n`));
    connection.setTimeout(LIMIT_MS, () =>
      connection.destroy(new Error("timed out waiting for HAProxy to respond")),
    );
    connection.on("data", (part) => parts.push(part));
    connection.on("end", () => resolve(Buffer.concat(parts).toString()));
    connection.on("error", reject);
  });
}
