/** The remedy for a full volume depends on what is using the space. */
import { expect, test } from "vitest";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { member, sample, settings } from "../../testkit/controller/fakes";
import { statusOf } from "../../testkit/controller/status";

const GIB = 2 ** 30;
const input = {
  clusterId: "c",
  formerClusterIds: [],
  initialised: true,
  settings,
  now: new Date("2026-11-21T12:00:00Z"),
};

/** Returns the StorageHealthy message of a cluster that requests 10Gi. All arguments are in GiB. */
function told(total: number, free: number, own?: number, former?: number): string | undefined {
  const disk: MemberStatus["disk"] = {
    freeBytes: free * GIB,
    totalBytes: total * GIB,
    ...(own !== undefined && { ownBytes: own * GIB }),
    ...(former !== undefined && { formerBytes: former * GIB }),
  };
  const pod = { uid: "u", ip: "10.0.0.1", node: "node2", phase: "Running", terminating: false };
  const shop = { name: "shop-0", wanted: true, kind: "voter" as const, group: "", pod };
  const instances = [{ ...shop, member: member("shop-0", { role: "primary", disk }) }];
  const status = statusOf(sample({ instances: 1 }), { ...input, observed: { instances, options: {} } });
  return status.conditions?.find(({ type }) => type === "StorageHealthy")?.message;
}

const ENLARGE = "Make room (data, binlog_expire_logs_seconds), or raise spec.storage.size.";

test.each([
  ["its own, filled by its data", told(10, 1, 8.5), `Volumes in use: shop-0 90 %. ${ENLARGE}`],
  [
    "its own, of a release that does not tell its data",
    told(10, 1),
    `Volumes in use: shop-0 90 %. ${ENLARGE}`,
  ],
  ["enlarged by hand, and filled again", told(50, 5, 44), `Volumes in use: shop-0 90 %. ${ENLARGE}`],
  [
    "half of it by data from before a restore",
    told(10, 1, 8.5, 4),
    `Volumes in use: shop-0 90 %. 4Gi of shop-0 are data from before a restore: conclude the MySQLRestore. ${ENLARGE}`,
  ],
  [
    "a folder of the node's disk, filled by others",
    told(250, 25, 1.1),
    "The volume of shop-0 is a folder of a disk of 250Gi, of which 90 % are in use, 1.1Gi by shop-0. Make room on node2: a larger claim gives none.",
  ],
  [
    "the same, of a release that does not tell its data",
    told(250, 25),
    "The volume of shop-0 is a folder of a disk of 250Gi, of which 90 % are in use; it asked for 10Gi. Make room on node2: a larger claim gives none.",
  ],
])("StorageHealthy gives the remedy for %s", (_, found, message) => expect(found).toBe(message));
