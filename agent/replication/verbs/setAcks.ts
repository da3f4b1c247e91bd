/** Changes k of an open leader, for a change of the configuration (protocol.md, Membership). */
import type { Row } from "../../mysqld/session";
import { READ_SEMI_SYNC, semiSync, semiSyncProblems } from "../../mysqld/sql";
import type { Handler, VerbContext } from "./context";

/**
 * 0 turns the semi-sync source off, and waiting clients get an OK: asked for only once a configuration with k
 * = 0 is on disk at a majority. Raising from 0 turns it on; commits from then on wait.
 */
export const setAcks: Handler<"setAcks"> = async (context, { k }) => {
  if (context.server.armedWith < 0) throw new Error("not armed: only a leader's acknowledgements can be set");
  await setSemiSync(context, k);
  return { type: "acksSet", term: context.term, k };
};

/** Reads back what it has set; returns the answers to `before`. @throws Error naming what is not as asked. */
export async function setSemiSync(
  context: VerbContext,
  k: number,
  before: readonly string[] = [],
): Promise<readonly (readonly Row[])[]> {
  const { server } = context;
  // Before the switch: the monitor of an open leader kills a mysqld whose semi-sync is off and should not be.
  if (k === 0) server.armedWith = 0;
  const settings = k > 0 ? semiSync(k) : ["SET GLOBAL rpl_semi_sync_source_enabled=OFF"];
  const answers = await context.batch([...before, ...settings, READ_SEMI_SYNC]);
  const problems = semiSyncProblems(answers.at(-1)?.[0] ?? {}, k);
  if (problems.length > 0) throw new Error(`semi-sync is not as asked: ${problems.join("; ")}`);
  server.armedWith = k;
  return answers.slice(0, before.length);
}
