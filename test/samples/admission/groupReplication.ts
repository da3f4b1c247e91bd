/** Rejections that are specific to Group Replication (`topology: group`). */
import { clusterFixture, type AdmissionDocRow } from "./fixtures";

export const GROUP_REPLICATION_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "a change to or from [Group Replication](topologies.md#group-replication)",
    existing: [clusterFixture()],
    patch: { spec: { topology: "group" } },
    expectedMessage:
      "spec.topology: cannot change to or from group; got raft -> group. Create a replica cluster (replicaOf) and promote it.",
    isSchemaRule: true,
  },
  {
    description: "Group Replication settings with another topology",
    create: clusterFixture({ group: { multiPrimary: true } }),
    expectedMessage: "spec.group: requires topology group; got raft. Remove it.",
    isSchemaRule: true,
  },
  {
    description: "a witness with Group Replication",
    create: clusterFixture({ topology: "group", instances: 4, witness: {} }),
    expectedMessage: "spec.witness: requires topology raft or async; got group. Remove it.",
    isSchemaRule: true,
  },
  {
    description: "Group Replication on MySQL 8.0",
    create: clusterFixture({ topology: "group", version: "8.0" }),
    expectedMessage:
      'spec.version: Group Replication is not yet supported on this MySQL series; got 8.0. Set "8.4" or "9.7", or use topology raft.',
  },
  {
    description: "`writers: all` in single-primary mode",
    create: clusterFixture({ topology: "group", group: { writers: "all" } }),
    expectedMessage:
      "spec.group.writers: requires multiPrimary; got all. Set multiPrimary: true, or remove it.",
  },
  {
    description: "custom auto-increment settings in multi-primary mode",
    create: clusterFixture({
      topology: "group",
      group: { multiPrimary: true },
      config: { auto_increment_offset: 2 },
    }),
    expectedMessage:
      "spec.config.auto_increment_offset: is set separately for each instance in multi-primary mode; got 2. Remove it.",
  },
  {
    description: "read replicas with Group Replication",
    create: clusterFixture({ topology: "group", readReplicas: [{ name: "reports" }] }),
    expectedMessage: "spec.readReplicas: requires topology raft or async; got group. Remove it.",
    isSchemaRule: true,
  },
  {
    description: "disabling automatic failover with Group Replication",
    create: clusterFixture({ topology: "group", failover: { auto: false } }),
    expectedMessage:
      "spec.failover.auto: Group Replication always fails over automatically; got false. Remove it.",
    isSchemaRule: true,
  },
];
