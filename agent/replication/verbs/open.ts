/**
 * Lets writers in: the last step, after the barrier was acknowledged. Of a cluster that is read-only, readers
 * alone: the agents write on, for read_only holds up nobody who may pass it. Only here is that decided, and a
 * leader that is open stays as it is: a late `read_only=OFF` could open what a fence has closed (I5).
 */
import { isOneOfTwo, readDeposed, readSiteRows, takesNoWrites } from "../../site/rows";
import type { Handler, VerbContext } from "./context";

export const open: Handler<"open"> = async (context) => {
  const { server, monitor, term } = context;
  await Promise.all([assertAcknowledging(context), readDeposed(server)]); // I5
  const { isReadOnly } = server;
  const rows = isOneOfTwo(server) ? await readSiteRows(context.session) : [];
  context.check();
  server.siteRows = rows;
  const readOnly = `SET GLOBAL read_only=${isReadOnly || takesNoWrites(server, rows) ? "ON" : "OFF"}`;
  await server.logins.letIn(() => {
    context.check();
    return context.batch([readOnly, "SET GLOBAL offline_mode=OFF"]);
  });
  server.openedReadOnly = isReadOnly;
  monitor.opened();
  // A leader is never relaxed; until this is on disk a power cut only makes it abstain for nothing.
  const { host } = server.options;
  if (host.host.relaxed) void host.saveHost({ ...host.host, relaxed: false }).catch(() => undefined);
  return { type: "opened", term };
};

async function assertAcknowledging(context: VerbContext): Promise<void> {
  const { armedWith } = context.server;
  if (armedWith < 0) throw new Error("not armed");
  if (armedWith === 0) return;
  const [row] = await context.query("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_status'");
  if (row?.["Value"] !== "ON") throw new Error("semi-sync is off: an OK would not be acknowledged");
}
