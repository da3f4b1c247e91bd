/** What a cluster that follows a server outside is refused. */
import { cluster, of, type Case } from "./things";

const OLD = { endpoints: [{ host: "db" }], secretName: "db" };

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

/** Told by the webhook. */
export const OUTSIDE: readonly Case[] = ALL;

/** For the page. */
export const OF_OUTSIDE = ALL.map(({ what, says }) => ({ what, says }));
