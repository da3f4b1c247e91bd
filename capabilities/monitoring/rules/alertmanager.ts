/** The example Alertmanager configuration, which reports an incident's cause and mutes its consequences. */

interface Inhibition {
  /** Alert names, without the prefix "Porpoise". */
  readonly cause: string;
  readonly consequences: readonly string[];
  /** The labels on which the two alerts must agree. */
  readonly equal: readonly string[];
}

const CLUSTER = ["namespace", "cluster"];
const MEMBER = [...CLUSTER, "instance"];

/** No rule mutes a critical alert, because a nearly full volume must not hide a later outage. */
const INHIBITIONS: readonly Inhibition[] = [
  {
    cause: "NobodyWrites",
    consequences: [
      "NoMetrics",
      "NoSpareVoter",
      "MemberDown",
      "ReplicaBehind",
      "ReplicationStopped",
      "ArchiveBehind",
      "BackupFailed",
      "WritesMissTheirGoal",
    ],
    equal: CLUSTER,
  },
  {
    cause: "CommitsWait",
    consequences: ["LocksHoldUp", "ConnectionsNearlyUsedUp", "ReplicaBehind"],
    equal: CLUSTER,
  },
  { cause: "BackupFailed", consequences: ["BackupOverdue", "NeverBackedUp"], equal: CLUSTER },
  { cause: "ReplicaClusterStalled", consequences: ["ReplicaClusterBehind"], equal: CLUSTER },
  { cause: "VolumeNearlyFull", consequences: ["VolumeFullSoon", "MemberDown"], equal: MEMBER },
  { cause: "MemberRestarting", consequences: ["MemberDown"], equal: MEMBER },
  { cause: "ReplicationStopped", consequences: ["ReplicaBehind"], equal: MEMBER },
  // On the controller's alerts, `cluster` is absent or is the external label of the Kubernetes cluster.
  { cause: "ControllerSilent", consequences: ["ChangesWait", "ControllerFails"], equal: ["cluster"] },
];

export const buildAlertmanagerExample = (): object => ({
  route: {
    receiver: "ticket",
    group_by: CLUSTER,
    routes: [{ matchers: ['severity="critical"'], receiver: "pager" }],
  },
  receivers: [{ name: "ticket" }, { name: "pager" }],
  inhibit_rules: INHIBITIONS.map(({ cause, consequences, equal }) => ({
    source_matchers: [`alertname="Porpoise${cause}"`],
    target_matchers: [`alertname=~"${consequences.map((name) => `Porpoise${name}`).join("|")}"`],
    equal,
  })),
});
