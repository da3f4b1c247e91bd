/** Requests that the webhooks reject, each with a line of the expected response. */
import {
  buildRejection,
  clusterFixture,
  resourceFixture,
  healthyClusterFixture,
  type AdmissionCase,
} from "./fixtures";
import { ALL_REJECTION_ROWS } from "./rows";

export const WEBHOOK_REJECTION_CASES: readonly AdmissionCase[] = [
  ...ALL_REJECTION_ROWS.filter(({ isSchemaRule }) => !isSchemaRule),
  // Fields without a type in the schema.
  buildRejection(
    clusterFixture({ resources: { limits: { cpu: -1 } } }),
    "spec.resources.limits.cpu: must be a number of cores; got -1. Use a value such as 4 or 500m.",
  ),
  buildRejection(
    clusterFixture({ readReplicas: [{ name: "eu", resources: { requests: { cpu: true } } }] }),
    "spec.readReplicas[0].resources.requests.cpu: must be a number of cores; got true. Use a value such as 4 or 500m.",
  ),
  buildRejection(
    clusterFixture({ replicaOf: { cluster: "west", delay: "1 hour" } }),
    "spec.replicaOf.delay: must be a whole number of s, m, h or d; got 1 hour. Use a value such as 1h.",
  ),
  buildRejection(
    clusterFixture({ readReplicas: [{ name: "eu", delay: 90 }] }),
    "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 90. Use a value such as 1h.",
  ),
  buildRejection(
    clusterFixture({ config: { "rpl-semi-sync-source-enabled": false } }),
    "spec.config.rpl-semi-sync-source-enabled: is managed by Porpoise; got OFF. Remove it.",
  ),
  buildRejection(
    clusterFixture({ pod: { sidecars: [{ name: "mysql" }] } }),
    "spec.pod.sidecars[0].name: is reserved; got mysql. Choose a different value.",
  ),
  buildRejection(
    clusterFixture({ pod: { sidecars: [{ name: "x", ports: [{ containerPort: 3306 }] }] } }),
    "spec.pod.sidecars[0].ports[0].containerPort: is reserved; got 3306. Choose a different value.",
  ),
  buildRejection(
    clusterFixture({ readReplicas: [{ name: "r", pod: { volumes: [{ name: "data" }] } }] }),
    "spec.readReplicas[0].pod.volumes[0].name: is reserved; got data. Choose a different value.",
  ),
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "promote" }),
    expectedMessage:
      "spec.type: shop is not a replica cluster; got promote. Choose a cluster that has spec.replicaOf.",
  },
  buildRejection(
    clusterFixture({ bootstrap: { init: { owner: "root" } } }),
    "spec.bootstrap.init.owner: is reserved for MySQL or Porpoise; got root. Choose another name.",
  ),
];
