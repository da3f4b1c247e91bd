import type { FencedInstance, ClusterIntent } from "../../../api/wire/intent";
import { selectReportedFormerIds, type MemberStatus } from "../../../api/wire/memberStatus";
import { AGENT_SAFETY_LEVEL } from "../../../api/wire/safetyFixes";

export interface FencedStatusInput {
  readonly instance: string;
  readonly version: string;
  readonly fence: FencedInstance;
  readonly intent?: ClusterIntent;
  /** The persistent state from `state.json`. */
  readonly durable: {
    readonly memberId: string;
    readonly clusterId: string;
    readonly formerClusterIds: readonly string[];
    readonly term: number;
    readonly config?: MemberStatus["configuration"];
    readonly errantGtids: string;
  };
  readonly disk: MemberStatus["disk"];
  readonly corruption?: MemberStatus["corruption"];
  readonly pid: number;
  readonly rssBytes: number;
  readonly bundle: MemberStatus["bundle"];
}

export function buildFencedStatus({ durable, intent, fence, ...facts }: FencedStatusInput): MemberStatus {
  const { memberId, clusterId, formerClusterIds, term, config, errantGtids } = durable;
  const { by, since } = fence;
  return {
    name: facts.instance,
    memberId,
    agentVersion: facts.version,
    generation: intent?.generation ?? 0,
    epoch: intent?.epoch,
    closed: intent?.stopped === true,
    clusterId: clusterId === "" ? undefined : clusterId,
    formerClusterIds: selectReportedFormerIds(formerClusterIds),
    pendingClusterId: intent?.pendingClusterId,
    revokedClusterIds: intent?.revokedClusterIds,
    role: "unknown",
    term,
    configuration: config,
    ready: false,
    phase: `fenced by ${by} since ${since}; mysqld is stopped until the instance is unfenced`,
    mysqld: "down",
    errant: errantGtids,
    disk: facts.disk,
    corruption: facts.corruption,
    pid: { agent: facts.pid },
    rssBytes: { agent: facts.rssBytes },
    // Quorum loss recovery must not treat this member as if it had no data.
    waitsForOthers: true,
    safetyLevel: AGENT_SAFETY_LEVEL,
    fenced: { by, since },
    bundle: facts.bundle,
  };
}
