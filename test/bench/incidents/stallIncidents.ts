/** Rows 6 and 7: the primary's pod is frozen, or the network between the members fails. */
import { parseDurationMs } from "../../../api/kinds/duration";
import { MYSQL_ADMIN_PORT } from "../../../api/wire/agent";
import { prepareIncomingDrop, preparePodFreeze, type PreparedFault } from "../../../sandbox/faults";
import { readCluster } from "../../kit/cluster/read";
import { sleep, waitFor } from "../../kit/waits";
import { CLUSTER, RECOVERY_TIMEOUT_MS } from "./cluster";
import { pickFaultMs } from "./plan";
import type { IncidentFindings } from "./record";
import { waitForFailover, type Incident, type IncidentContext } from "./trial";

const STALL_MS = { least: 700, most: 2_000 } as const;
const LONG_CUT_MS = { least: 4_000, most: 6_000 } as const;
/** An election that a stall causes may start one election timeout after the stall has ended. */
const AFTERMATH_MS = 1_200;
/** Row 6 measures single stalls, so the primary first regains the budget that an earlier one may have used. */
const STALL_SPACING_MS = 7_000;

async function prepareCut({ primary, replicas }: IncidentContext): Promise<PreparedFault> {
  const members = [primary, ...replicas];
  const drops = await Promise.all(
    members.map((member) =>
      prepareIncomingDrop(
        member.podKey,
        members.filter((other) => other !== member).map(({ ip }) => ip),
      ),
    ),
  );
  return {
    inject: async () => void (await Promise.all(drops.map(({ inject }) => inject()))),
    revert: async () => void (await Promise.all(drops.map(({ revert }) => revert()))),
  };
}

/** Keeps a fault in effect until `hold` returns, and reverts it even if a step fails. */
async function holdFault(fault: PreparedFault, hold: (at: number) => Promise<unknown>): ReturnType<Incident> {
  const at = Date.now();
  let injectedAt: number;
  try {
    await fault.inject();
    injectedAt = Date.now();
    await hold(at);
  } finally {
    await fault.revert();
  }
  return { at, faultMs: Date.now() - injectedAt };
}

export const stall =
  (how: "frozen" | "cut"): Incident =>
  async (context) => {
    await sleep(STALL_SPACING_MS);
    const fault = await (how === "frozen" ? preparePodFreeze(context.primary.podKey) : prepareCut(context));
    const held = await holdFault(fault, () =>
      sleep(pickFaultMs(context.index, STALL_MS.least, STALL_MS.most)),
    );
    await context.cluster.clients.waitForCommit(Date.now() + AFTERMATH_MS, RECOVERY_TIMEOUT_MS);
    return held;
  };

export const cutUntilFailover: Incident = async (context) => {
  const cutMs = pickFaultMs(context.index, LONG_CUT_MS.least, LONG_CUT_MS.most);
  const held = await holdFault(await prepareCut(context), () => sleep(cutMs));
  await context.cluster.clients.waitForCommit(Date.now(), RECOVERY_TIMEOUT_MS);
  return { ...held, ...(await readReportedOutage(context)) };
};

/** The port stays blocked until clients commit on another primary. */
export const blockReplicationPort: Incident = async (context) => {
  const { primary, replicas } = context;
  const fault = await prepareIncomingDrop(
    primary.podKey,
    replicas.map(({ ip }) => ip),
    MYSQL_ADMIN_PORT,
  );
  const held = await holdFault(fault, (at) => waitForFailover(context, at));
  return { ...held, ...(await readReportedOutage(context)) };
};

/** Returns nothing if the cluster rode the fault out. */
async function readReportedOutage({ cluster, primary }: IncidentContext): Promise<IncidentFindings> {
  const { term, lastFailover: record } = (await cluster.readRoles()).primary.status;
  if (term === primary.status.term) return {};
  return waitFor("the status to report the failover", { deadlineMs: 30_000 }, async () => {
    const {
      at = "",
      outage,
      outageIsMinimum = false,
    } = (await readCluster(CLUSTER))?.status?.lastFailover ?? {};
    return outage !== undefined && at === record?.at
      ? { value: { reportedMs: parseDurationMs(outage), reportedIsMinimum: outageIsMinimum } }
      : `it reports the failover of ${at}`;
  });
}
