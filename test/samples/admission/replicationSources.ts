/** Rejections for clusters that replicate from an external server or another cluster. */
import { clusterFixture, resourceFixture, type AdmissionDocRow } from "./fixtures";

const EXTERNAL_SERVER = { endpoints: [{ host: "db" }], secretName: "db" };

const REMOTE_CLUSTER = { ...EXTERNAL_SERVER, clusterId: "3e11fa47-71ca-41e1-9e33-c80aa9429562" };

export const REPLICATION_SOURCE_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "making an existing cluster replicate from an external server",
    existing: [clusterFixture()],
    patch: { spec: { replicaOf: EXTERNAL_SERVER } },
    expectedMessage:
      "spec.replicaOf.endpoints: only a new cluster can replicate from an external server. Remove it, or create a new cluster.",
  },
  {
    description: "an external server together with a backup or initial SQL",
    create: clusterFixture({ replicaOf: EXTERNAL_SERVER, bootstrap: { restore: { backup: "nightly" } } }),
    expectedMessage:
      "spec.replicaOf.endpoints: conflicts with another source of initial data. Remove the other source from spec.bootstrap or spec.storage.dataSource.",
  },
  {
    description: "trusting any certificate from a public CA",
    create: clusterFixture({ replicaOf: { ...EXTERNAL_SERVER, tls: { verify: "ca" } } }),
    expectedMessage:
      "spec.replicaOf.tls.verify: requires caSecretName; got ca. Set it to a Secret that contains ca.crt.",
  },
  {
    description: "identity verification of an IP address",
    create: clusterFixture({ replicaOf: { ...EXTERNAL_SERVER, endpoints: [{ host: "10.0.0.7" }] } }),
    expectedMessage:
      "spec.replicaOf.tls.verify: identity verification requires a host name instead of an IP address; got 10.0.0.7. Use the host name, or set verify: ca.",
  },
  {
    description: "credentials for a source cluster without endpoints",
    create: clusterFixture({ replicaOf: { cluster: "west", secretName: "db" } }),
    expectedMessage: "spec.replicaOf.secretName: applies only together with endpoints. Remove it.",
  },
  {
    description: "switching from an external server to a source cluster",
    existing: [clusterFixture({ replicaOf: EXTERNAL_SERVER })],
    patch: { spec: { replicaOf: { cluster: "west", endpoints: null, secretName: null } } },
    expectedMessage:
      "spec.replicaOf.cluster: cannot be set while this cluster is migrating from an external server. Promote this cluster first.",
  },
  {
    description: "replicating selected databases from a cluster",
    create: clusterFixture({ replicaOf: { cluster: "west", databases: ["shop"] } }),
    expectedMessage:
      "spec.replicaOf.databases: applies only when the source is an external server. Remove it.",
  },
  {
    description: "a remote cluster without endpoints or a store",
    create: clusterFixture({ replicaOf: { clusterId: REMOTE_CLUSTER.clusterId } }),
    expectedMessage: "spec.replicaOf.clusterId: requires endpoints or store. Set one of them.",
  },
  {
    description: "a remote cluster without certificate verification",
    create: clusterFixture({ replicaOf: { ...REMOTE_CLUSTER, tls: { verify: "none" } } }),
    expectedMessage:
      "spec.replicaOf.tls.verify: the certificate of a source cluster must be verified; got none. Use ca.",
  },
  {
    description: "a physical clone of an external server",
    create: clusterFixture({ bootstrap: { clone: { ...EXTERNAL_SERVER, method: "clone" } } }),
    expectedMessage:
      "spec.bootstrap.clone.method: an external server can be copied only with method dump; got clone. Remove it.",
  },
  {
    description: "a planned promotion without a connection to the source",
    existing: [clusterFixture({ replicaOf: { clusterId: REMOTE_CLUSTER.clusterId, store: "shared" } })],
    create: resourceFixture("MySQLOperation", { type: "promote" }),
    expectedMessage:
      "spec.type: shop replicates only from the binary log archive; got promote. Set replicaOf.endpoints, or use mode forced.",
  },
  {
    description: "restoring from the source when the cluster has none",
    existing: [clusterFixture()],
    create: resourceFixture("MySQLRestore", { followed: true, confirm: "shop" }),
    expectedMessage:
      "spec.followed: shop is not a replica of another MySQLCluster. Restore from a backup instead.",
  },
  {
    description: "promoting a delayed replica cluster",
    existing: [clusterFixture({ replicaOf: { cluster: "west", delay: "1h" } })],
    create: resourceFixture("MySQLOperation", { type: "promote" }),
    expectedMessage: "spec.type: shop uses delayed replication; got promote. Set replicaOf.delay: 0s first.",
  },
];
