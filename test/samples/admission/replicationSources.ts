/** Rejections for clusters that replicate from an external server or another cluster. */
import { clusterFixture, resourceFixture, type AdmissionCase } from "./fixtures";

const EXTERNAL_SERVER = { endpoints: [{ host: "db" }], secretName: "db" };

const REMOTE_CLUSTER = { ...EXTERNAL_SERVER, clusterId: "3e11fa47-71ca-41e1-9e33-c80aa9429562" };

const ALL: readonly (AdmissionCase & { readonly what: string })[] = [
  {
    what: "making an existing cluster replicate from an external server",
    there: [clusterFixture()],
    patch: { spec: { replicaOf: EXTERNAL_SERVER } },
    says: "spec.replicaOf.endpoints: only a new cluster can replicate from an external server. Remove it, or create a new cluster.",
  },
  {
    what: "an external server together with a backup or initial SQL",
    create: clusterFixture({ replicaOf: EXTERNAL_SERVER, bootstrap: { restore: { backup: "nightly" } } }),
    says: "spec.replicaOf.endpoints: conflicts with another source of initial data. Remove the other source from spec.bootstrap or spec.storage.dataSource.",
  },
  {
    what: "trusting any certificate from a public CA",
    create: clusterFixture({ replicaOf: { ...EXTERNAL_SERVER, tls: { verify: "ca" } } }),
    says: "spec.replicaOf.tls.verify: requires caSecretName; got ca. Set it to a Secret that contains ca.crt.",
  },
  {
    what: "identity verification of an IP address",
    create: clusterFixture({ replicaOf: { ...EXTERNAL_SERVER, endpoints: [{ host: "10.0.0.7" }] } }),
    says: "spec.replicaOf.tls.verify: identity verification requires a host name instead of an IP address; got 10.0.0.7. Use the host name, or set verify: ca.",
  },
  {
    what: "credentials for a source cluster without endpoints",
    create: clusterFixture({ replicaOf: { cluster: "west", secretName: "db" } }),
    says: "spec.replicaOf.secretName: applies only together with endpoints. Remove it.",
  },
  {
    what: "switching from an external server to a source cluster",
    there: [clusterFixture({ replicaOf: EXTERNAL_SERVER })],
    patch: { spec: { replicaOf: { cluster: "west", endpoints: null, secretName: null } } },
    says: "spec.replicaOf.cluster: cannot be set while this cluster is migrating from an external server. Promote this cluster first.",
  },
  {
    what: "replicating selected databases from a cluster",
    create: clusterFixture({ replicaOf: { cluster: "west", databases: ["shop"] } }),
    says: "spec.replicaOf.databases: applies only when the source is an external server. Remove it.",
  },
  {
    what: "a remote cluster without endpoints or a store",
    create: clusterFixture({ replicaOf: { clusterId: REMOTE_CLUSTER.clusterId } }),
    says: "spec.replicaOf.clusterId: requires endpoints or store. Set one of them.",
  },
  {
    what: "a remote cluster without certificate verification",
    create: clusterFixture({ replicaOf: { ...REMOTE_CLUSTER, tls: { verify: "none" } } }),
    says: "spec.replicaOf.tls.verify: the certificate of a source cluster must be verified; got none. Use ca.",
  },
  {
    what: "a physical clone of an external server",
    create: clusterFixture({ bootstrap: { clone: { ...EXTERNAL_SERVER, method: "clone" } } }),
    says: "spec.bootstrap.clone.method: an external server can be copied only with method dump; got clone. Remove it.",
  },
  {
    what: "a planned promotion without a connection to the source",
    there: [clusterFixture({ replicaOf: { clusterId: REMOTE_CLUSTER.clusterId, store: "shared" } })],
    create: resourceFixture("MySQLOperation", { type: "promote" }),
    says: "spec.type: shop replicates only from the binary log archive; got promote. Set replicaOf.endpoints, or use mode forced.",
  },
  {
    what: "restoring from the source when the cluster has none",
    there: [clusterFixture()],
    create: resourceFixture("MySQLRestore", { followed: true, confirm: "shop" }),
    says: "spec.followed: shop is not a replica of another MySQLCluster. Restore from a backup instead.",
  },
  {
    what: "promoting a delayed replica cluster",
    there: [clusterFixture({ replicaOf: { cluster: "west", delay: "1h" } })],
    create: resourceFixture("MySQLOperation", { type: "promote" }),
    says: "spec.type: shop uses delayed replication; got promote. Set replicaOf.delay: 0s first.",
  },
];

/** The webhook rejects these requests. */
export const REPLICATION_SOURCE_CASES: readonly AdmissionCase[] = ALL;

/** Rows of docs/admission.md. */
export const REPLICATION_SOURCE_REJECTION_ROWS = ALL.map(({ what, says }) => ({ what, says }));
