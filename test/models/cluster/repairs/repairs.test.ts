/**
 * Every combination of unhealthy members must be repairable with the commands that the status prints. Select
 * incidents by name, as in `-t raft/healthy,diverged,diverged`. SAMPLES and SEED choose those of five instances.
 */
import { expect, test } from "vitest";
import { readPositiveNumberFromEnv } from "../../../kit/command/environment";
import { sampleVariants } from "../../../kit/variants";
import { RepairingAdministrator, type Exceptions } from "./administrator";
import {
  hasIntactCopy,
  listSmallIncidents,
  nameIncident,
  sampleFiveInstances,
  type Incident,
} from "./incidents";
import { findLeader, listMissing, type ClusterState } from "./members";

/**
 * docs/storage.md: after an asynchronous failover to a corrupt member, the former primary has the only intact
 * copy, but each has commits that the other lacks. Both are kept until the corrupt table is replaced.
 */
function hasForkedFromIntactCopy(incident: Incident, cluster: ClusterState): boolean {
  const leader = findLeader(cluster);
  const former = cluster.members.find(({ name }) => name === "shop-0");
  if (incident.topology !== "async" || !leader?.isCorrupt || !former) return false;
  const hasIntactReplica = hasIntactCopy({ ...incident, instances: incident.instances.slice(1) });
  return !hasIntactReplica && listMissing(former.received, leader).length > 0;
}

/** The documented exceptions. Every other rule still applies to these incidents. */
const findExceptions = (incident: Incident): Exceptions => ({
  // docs/recover.md: without an intact copy, a backup has to be restored.
  mayStayUnrepaired: (cluster) => !hasIntactCopy(incident) || hasForkedFromIntactCopy(incident, cluster),
  // docs/topologies.md: an asynchronous failover loses the commits that had not reached every replica.
  mayLoseUnreplicatedCommits:
    incident.topology === "async" && ["full", "fenced", "empty", "lost"].includes(incident.instances[0]),
});

/** One cause can strike all replicas alike, so the quick form includes each such incident. */
const hasCommonCause = ({ instances: [primary, ...replicas] }: Incident): boolean =>
  primary === "healthy" && replicas.length > 1 && new Set(replicas).size === 1;

const all = [
  ...listSmallIncidents(),
  ...sampleFiveInstances(readPositiveNumberFromEnv("SAMPLES", 120), readPositiveNumberFromEnv("SEED", 1)),
];

for (const incident of new Set([...all.filter(hasCommonCause), ...sampleVariants(all, 23)]))
  test(`the printed commands handle ${nameIncident(incident)}`, async () => {
    const { violations, transcript } = await RepairingAdministrator.handle(
      incident,
      findExceptions(incident),
    );
    if (violations.size > 0) expect.fail([...violations, "", ...transcript].join("\n"));
  });
