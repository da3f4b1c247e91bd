/** Rows of docs/admission.md for MySQLOperation. */
import {
  clusterFixture,
  resourceFixture,
  readyMember,
  unreachableMember,
  HEALTHY_STATUS,
  ONE_MEMBER_DOWN_STATUS,
  ONE_VOLUME_DELETED_STATUS,
  TWO_VOLUMES_DELETED_STATUS,
  healthyClusterFixture,
  type AdmissionDocRow,
} from "./fixtures";

const operation = (type: string, spec: object = {}) => resourceFixture("MySQLOperation", { type, ...spec });

const FOURTH_MEMBER_DOWN_STATUS = {
  ...HEALTHY_STATUS,
  members: [...HEALTHY_STATUS.members, unreachableMember("shop-3")],
};
const NO_QUORUM_STATUS = {
  quorum: { voters: 3, needed: 2, alive: 1 },
  members: [unreachableMember("shop-0"), unreachableMember("shop-1"), readyMember("shop-2")],
};

export const OPERATION_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "an operation from a namespace that the cluster does not allow",
    namespace: "retail",
    existing: [clusterFixture({}, { namespace: "platform" })],
    create: resourceFixture("MySQLUser", { clusterNamespace: "platform" }),
    expectedMessage:
      "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.",
  },
  {
    description: "an operation on a missing cluster in another namespace",
    namespace: "retail",
    create: operation("stop", { cluster: "web", clusterNamespace: "platform" }),
    expectedMessage:
      "spec.clusterNamespace: cluster platform/web does not exist. Create it first, with retail in spec.allowedNamespaces.",
  },
  {
    description: "a switchover to a member that cannot become the primary",
    existing: [clusterFixture({ instances: 4 }, { status: FOURTH_MEMBER_DOWN_STATUS })],
    create: operation("switchover", { switchover: { to: "shop-3" } }),
    expectedMessage:
      "spec.switchover.to: is not a healthy voting replica; got shop-3. Choose shop-0 or shop-2.",
  },
  {
    description: "a switchover to the primary",
    existing: [healthyClusterFixture()],
    create: operation("switchover", { switchover: { to: "shop-1" } }),
    expectedMessage: "spec.switchover.to: is already the primary; got shop-1. Choose shop-0 or shop-2.",
  },
  {
    description: "a restart or rebuild of an unknown instance",
    existing: [healthyClusterFixture()],
    create: operation("restart", { restart: { instances: ["shop-7"] } }),
    expectedMessage:
      "spec.restart.instances: not an instance of shop; got shop-7. Choose shop-0, shop-1 or shop-2.",
  },
  {
    description: "a rebuild of the primary",
    existing: [healthyClusterFixture()],
    create: operation("rebuild", { rebuild: { instances: ["shop-1"] } }),
    expectedMessage: "spec.rebuild.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    description: "a rebuild of the last healthy instance",
    existing: [clusterFixture({}, { status: NO_QUORUM_STATUS })],
    create: operation("rebuild", { rebuild: { instances: ["shop-2"] } }),
    expectedMessage:
      "spec.rebuild.instances: may hold the only copy of some commits, because there is no primary; got shop-2. Follow the next step in kubectl porpoise status.",
  },
  {
    description: "a rebuild of a voter that the quorum needs",
    existing: [clusterFixture({}, { status: ONE_MEMBER_DOWN_STATUS })],
    create: operation("rebuild", { rebuild: { instances: ["shop-2"] } }),
    expectedMessage:
      "spec.rebuild.instances: is needed for the quorum or to acknowledge commits; got shop-2. Repair shop-0 first.",
  },
  {
    description:
      "a rebuild of the only instance whose volume is not [deleted](members.md#accidental-pvc-deletion)",
    existing: [clusterFixture({}, { status: TWO_VOLUMES_DELETED_STATUS })],
    create: operation("rebuild", { rebuild: { instances: ["shop-2"] } }),
    expectedMessage:
      "spec.rebuild.instances: has the only volume that is not deleted; got shop-2. Wait until StorageHealthy is True.",
  },
  {
    description: "stopping while a volume in use is being deleted",
    existing: [clusterFixture({}, { status: ONE_VOLUME_DELETED_STATUS })],
    create: operation("stop"),
    expectedMessage:
      "spec.type: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got stop. Wait until StorageHealthy is True.",
  },
  {
    description: "starting a running cluster",
    existing: [healthyClusterFixture()],
    create: operation("start"),
    expectedMessage: "spec.type: shop is not stopped; got start. Use restart to restart it.",
  },
  {
    description: "stopping a stopped cluster",
    existing: [healthyClusterFixture({ stopped: true })],
    create: operation("stop"),
    expectedMessage: "spec.type: shop is already stopped; got stop. Use start to start it.",
  },
  {
    description: "a block that belongs to another type",
    create: operation("restart", { switchover: {} }),
    expectedMessage: "spec.switchover: is valid only with type switchover; got restart. Remove it.",
    isSchemaRule: true,
  },
  {
    description: "a type without its block",
    expectedMessage: "spec.rebuild: is required for type rebuild. Add the rebuild block.",
    isSchemaRule: true,
  },
  {
    description: "changing an existing operation",
    existing: [operation("restart")],
    patch: { spec: { type: "stop" } },
    expectedMessage: "spec.type: cannot be changed after creation. Create a new MySQLOperation.",
    isSchemaRule: true,
  },
  {
    description: "reverting `cancel`",
    expectedMessage: "spec.cancel: a cancellation cannot be reverted. Create a new MySQLOperation.",
    isSchemaRule: true,
  },
  {
    description: "a failover while the cluster has a primary and a quorum",
    existing: [healthyClusterFixture()],
    create: operation("failover", { failover: { to: "shop-0" } }),
    expectedMessage: "spec.type: shop still has a primary and a quorum; got failover. Use switchover.",
  },
  {
    description: "fencing the primary",
    existing: [healthyClusterFixture()],
    create: operation("fence", { fence: { instances: ["shop-1"] } }),
    expectedMessage: "spec.fence.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    description: "an option that Porpoise sets",
    existing: [healthyClusterFixture()],
    create: operation("reconfigure", { reconfigure: { config: { log_bin: "OFF" } } }),
    expectedMessage: "spec.reconfigure.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    description: "accepting data loss in a planned promotion",
    existing: [healthyClusterFixture()],
    create: operation("promote", { promote: { acceptDataLoss: true } }),
    expectedMessage: "spec.promote.acceptDataLoss: applies only to mode forced; got planned. Remove it.",
  },
];
