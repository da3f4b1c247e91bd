/** Rejections for clusters that replicate from an external server or another cluster. */
import { cluster, of, type Case } from "./things";

const OLD = { endpoints: [{ host: "db" }], secretName: "db" };

const FAR = { ...OLD, clusterId: "3e11fa47-71ca-41e1-9e33-c80aa9429562" };

const ALL: readonly (Case & { readonly what: string })[] = [
  {
    what: "an existing cluster that is to follow a server outside",
    there: [cluster()],
    patch: { spec: { replicaOf: OLD } },
    says: "spec.replicaOf.endpoints: only a new cluster follows a server outside. Remove it, or create another.",
  },
  {
    what: "a server outside, and a backup or SQL as well",
    create: cluster({ replicaOf: OLD, bootstrap: { restore: { backup: "nightly" } } }),
    says: "spec.replicaOf.endpoints: its first data come from there. Remove the other beginning.",
  },
  {
    what: "trust in any certificate of a public authority",
    create: cluster({ replicaOf: { ...OLD, tls: { verify: "ca" } } }),
    says: "spec.replicaOf.tls.verify: needs caSecretName; got ca. Name the Secret with ca.crt.",
  },
  {
    what: "the identity of an address",
    create: cluster({ replicaOf: { ...OLD, endpoints: [{ host: "10.0.0.7" }] } }),
    says: "spec.replicaOf.tls.verify: checks names, not addresses; got 10.0.0.7. Use its name, or ca.",
  },
  {
    what: "an account for following a cluster",
    create: cluster({ replicaOf: { cluster: "west", secretName: "db" } }),
    says: "spec.replicaOf.secretName: belongs to endpoints. Remove it.",
  },
  {
    what: "a cluster in place of the server outside",
    there: [cluster({ replicaOf: OLD })],
    patch: { spec: { replicaOf: { cluster: "west", endpoints: null, secretName: null } } },
    says: "spec.replicaOf.cluster: it has the data of a server outside. Promote it first.",
  },
  {
    what: "some databases of a cluster",
    create: cluster({ replicaOf: { cluster: "west", databases: ["shop"] } }),
    says: "spec.replicaOf.databases: belongs to a server outside. Remove it.",
  },
  {
    what: "a cluster in another Kubernetes, and no way to it",
    create: cluster({ replicaOf: { clusterId: FAR.clusterId } }),
    says: "spec.replicaOf.clusterId: needs endpoints or store. Name one.",
  },
  {
    what: "the same without trust in its authority",
    create: cluster({ replicaOf: { ...FAR, tls: { verify: "none" } } }),
    says: "spec.replicaOf.tls.verify: a cluster has an authority; got none. Use ca.",
  },
  {
    what: "the data files of a server outside",
    create: cluster({ bootstrap: { clone: { ...OLD, method: "clone" } } }),
    says: "spec.bootstrap.clone.method: a server outside is copied by dump; got clone. Remove it.",
  },
  {
    what: "a planned promotion without a way to the writer",
    there: [cluster({ replicaOf: { clusterId: FAR.clusterId, store: "shared" } })],
    create: of("MySQLOperation", { type: "promote" }),
    says: "spec.type: shop follows by the archive alone; got promote. Name endpoints, or use mode forced.",
  },
  {
    what: "a copy of the writer for a cluster that follows none",
    there: [cluster()],
    create: of("MySQLRestore", { followed: true, confirm: "shop" }),
    says: "spec.followed: shop follows no cluster. Name a backup.",
  },
  {
    what: "a promotion of a delayed follower",
    there: [cluster({ replicaOf: { cluster: "west", delay: "1h" } })],
    create: of("MySQLOperation", { type: "promote" }),
    says: "spec.type: shop follows with a delay; got promote. Set replicaOf.delay: 0s first.",
  },
  {
    what: "a rehearsal between two clusters",
    there: [cluster({ replicaOf: { cluster: "west" } })],
    create: of("MySQLOperation", { type: "promote", promote: { checkOnly: true } }),
    says: "spec.promote.checkOnly: belongs to a cluster with replicaOf.endpoints. Remove it.",
  },
];

/** The webhook rejects these requests. */
export const OUTSIDE: readonly Case[] = ALL;

/** Rows of docs/admission.md. */
export const OF_OUTSIDE = ALL.map(({ what, says }) => ({ what, says }));
