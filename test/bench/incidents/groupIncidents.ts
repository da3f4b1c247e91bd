/** Row 5: in a group, an idle transaction on each replica holds up an ALTER, and then the primary changes. */
import type { Connection } from "mysql2/promise";
import { readCluster } from "../../kit/cluster/read";
import { sleep, waitFor } from "../../kit/waits";
import { prepareSwitchoverRequest } from "../trials/porpoise";
import { waitForStableEndpoints } from "../trials/trial";
import { CLUSTER } from "./cluster";
import type { IncidentFindings } from "./record";
import { waitForFailover, type Incident, type IncidentContext } from "./trial";

const TABLE = "altered";
/** An agent looks for the cause after 5 s of lag, and the controller then has to copy it into the status. */
const CAUSE_TIMEOUT_MS = 15_000;
/** A Raft cluster refuses a switchover at this lag. After much longer, even a group of release 0.4.0 does. */
const LAG_AT_SWITCHOVER_MS = 3_500;

type GroupFault = (context: IncidentContext, capMs: number, closeReaders: () => void) => ReturnType<Incident>;

/** `capMs` limits how long the readers stay open after the fault. */
export const changePrimaryBehindReaders =
  (fault: "killed" | "switchover", capMs: number): Incident =>
  async (context) => {
    const { cluster, primary, replicas } = context;
    const sessions = await Promise.all([primary, ...replicas].map((member) => cluster.connect(member)));
    const [writer, ...readers] = sessions as [Connection, ...Connection[]];
    const close = (): void => sessions.forEach((session) => session.destroy());
    try {
      await writer.query(`CREATE TABLE IF NOT EXISTS ${TABLE} (id INT PRIMARY KEY)`);
      await Promise.all(readers.map(openIdleTransaction));
      await writer.query(`ALTER TABLE ${TABLE} COMMENT = '${Date.now()}'`);
      const causeNamed = isReaderNamedInStatus(readers);
      await (fault === "killed" ? causeNamed : sleep(LAG_AT_SWITCHOVER_MS));
      await waitForStableEndpoints(cluster.trialCluster);
      const findings = await (fault === "killed" ? kill : switchOver)(context, capMs, close);
      return { ...findings, causeNamed: await causeNamed };
    } finally {
      close();
    }
  };

async function openIdleTransaction(reader: Connection): Promise<void> {
  await waitFor("the table to reach a replica", { deadlineMs: 30_000 }, async () => {
    await reader.query("BEGIN");
    return { value: await reader.query(`SELECT COUNT(*) FROM ${TABLE}`) };
  });
}

function isReaderNamedInStatus(readers: readonly Connection[]): Promise<boolean> {
  const names = new RegExp(`connection (${readers.map(({ threadId }) => threadId).join("|")})\\b`);
  return waitFor("the status to name a reader", { deadlineMs: CAUSE_TIMEOUT_MS, intervalMs: 250 }, async () =>
    names.test(JSON.stringify((await readCluster(CLUSTER))?.status)) ? { value: true } : "it names none",
  ).catch(() => false);
}

const kill: GroupFault = async (context, capMs, closeReaders) => {
  const inject = await context.cluster.trialCluster.prepareFault(
    "mysqld-sigkill",
    context.primary.pod.instance,
  );
  const { at } = await inject();
  return { at, ...(await waitForCappedFailover(context, { at, capMs }, closeReaders)) };
};

const switchOver: GroupFault = async (context, capMs, closeReaders) => {
  const requestSwitchover = await prepareSwitchoverRequest(CLUSTER, context.primary.pod);
  const at = Date.now();
  const { status, body } = await requestSwitchover();
  if (status === 409) return { at, switchoverRefused: true, refusal: body, capped: false };
  if (status >= 300) throw new Error(`the switchover request failed with HTTP ${status}: ${body}`);
  return {
    at,
    switchoverRefused: false,
    ...(await waitForCappedFailover(context, { at, capMs }, closeReaders)),
  };
};

async function waitForCappedFailover(
  context: IncidentContext,
  { at, capMs }: { readonly at: number; readonly capMs: number },
  closeReaders: () => void,
): Promise<IncidentFindings> {
  let capped = false;
  const timer = setTimeout(
    () => {
      capped = true;
      closeReaders();
    },
    at + capMs - Date.now(),
  );
  await waitForFailover(context, at).finally(() => clearTimeout(timer));
  return { capped };
}
