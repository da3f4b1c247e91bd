/**
 * The data that reconcilers pass to later reconcilers and to the status during one reconcile.
 * reconcilerOrder.ts declares which reconciler reads and writes each field.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Options } from "../../api/plan/effectiveOptions";
import type { FollowedSite } from "../../api/wire/site";
import type { Credentials } from "../../agentClient/agents";
import type { ObservedInstance } from "../cluster/instance";
import type { ForeignObject } from "../../kube/foreign";
import type { Awaited, FoundArchive, Kept, NoSnapshots, Summary } from "./observedBackups";

export interface Observed {
  /** The controller's own, towards the agents. */
  readonly credentials: Credentials;
  /** What a person has to correct in the accounts' Secrets, in a sentence each. */
  readonly secrets: {
    /** Keys without which no pod starts. */
    readonly lacking?: string;
    /** Names that nobody can log in with. */
    readonly frayed?: string;
    /** Logins of a follower that are not those of the other cluster. */
    readonly differs?: string;
  };
  /** The host in the Secrets of the cluster's applications. */
  readonly applicationHost: string;
  /** Of the instances; of each pool by its name. */
  readonly options: Options;
  readonly poolOptions: Readonly<Record<string, Options>>;
  readonly instances: readonly ObservedInstance[];
  /** Objects under the cluster's names that are not its own: all that were met until now. */
  readonly foreign: readonly ForeignObject[];
  /** A feature that pods depend on has failed: nobody knows what a new pod would run on. */
  readonly prerequisitesUnknown: boolean;
  /** The data of a new cluster's first instance are fetched from a backup: until then no instance is made. */
  readonly restoring: {
    /** Where it is, as a sentence. */
    readonly message: string;
    /** Why it does not go on by itself. */
    readonly failure?: string;
    /** They are made from SQL, and not fetched. */
    readonly isCreation?: boolean;
  };
  /** The cluster that this one follows, or is about to. */
  readonly site: OtherSite;
  /** What happens to instances that are no longer wanted. */
  readonly retirement: Retirement;
  readonly rollout: Rollout;
  /** Of those that exist; by their claims. */
  readonly volumes: readonly VolumeState[];
  /** Instances whose volume is given up for one of another StorageClass. */
  readonly exchanged: readonly string[];
  /** A restore in place that is not concluded. */
  readonly exchange: {
    /** Of the MySQLRestore. */
    readonly name: string;
    /** Its data are being exchanged: nobody may lead until that is done, and no pod is moved. */
    readonly closed: boolean;
    /** The instance on whose volume the data from before are, or are about to be. */
    readonly keptOn?: string;
    /** The data are those of the cluster that this one follows. */
    readonly follows?: true;
  };
  /** A major upgrade cannot be checked until an agent is replaced, whatever `update.agent` says. */
  readonly needsCurrentAgents: true;
  /** The operation that is being carried out. */
  readonly operation: {
    readonly name: string;
    /** A leader was asked to hand over a moment ago, and nobody else is seen to lead yet. */
    readonly handsOver?: boolean;
    /** What it has begun and is not seen yet, as the end of a sentence "waits for". */
    readonly settling?: string;
    /**
     * It is over: writes so. Called when the cluster's status is written: what waits for the operation reads
     * that next, and would find `Updating` after a stop that had succeeded.
     */
    readonly end?: () => Promise<void>;
  };
  /** Of a cluster that is to be stopped: what the next step waits for; absent when all are down. */
  readonly stop: { readonly waitsFor?: string };
  /** Absent where binary logs are not archived. */
  readonly archive: FoundArchive & {
    /** Binary logs that it has yet to read. */
    readonly logs: Kept;
  };
  /** What a new cluster begins with. */
  readonly restored: NonNullable<NonNullable<MySQLCluster["status"]>["restored"]>;
  readonly backups: {
    /** Absent while a controller that has just started does not know them yet. */
    readonly summary?: Summary;
    /** Name of the one that is made. */
    readonly active?: string;
    /** The cluster is deleted, and waits for its last backup. */
    readonly final?: Awaited;
    /** Its storage takes none of a volume in use. */
    readonly noSnapshots?: NoSnapshots;
  };
  /** What the first data of a new cluster wait for and a person must end, as a sentence. */
  readonly firstDataWait: string;
  /** How the Job that fills the first volume has ended; without `error` it has succeeded. */
  readonly bootstrapResult: { readonly error?: string };
  /** Of a cluster whose image comes from a catalog or with a release. */
  readonly catalog: {
    /** The next image, and what it waits for. */
    readonly next?: { readonly image: string; readonly waitsFor: string; readonly isWindow?: true };
    /** What a person has to put right, in a sentence. */
    readonly fault?: string;
  };
  readonly hours: {
    /** What the stop waits for. */
    readonly waitsFor?: string;
    /** Why the cluster was not stopped this time. */
    readonly givenUp?: string;
  };
  readonly monitoring: {
    /** What its pod waits for; absent = for nothing. */
    readonly waitsFor?: string;
    /** A person has to act. */
    readonly isStuck?: true;
  };
  /** Volumes that are filled from a backup, by instance: how far that is, as a sentence. */
  readonly filling: Readonly<Record<string, string>>;
  /** Present while an edit of spec.version is held back. */
  readonly upgradeCheck: UpgradeCheck;
  readonly preference: {
    /** The instance that is to lead. */
    readonly to: string;
    /** Absent = it was asked to, in this run. */
    readonly waitsFor?: string;
    /** When to look again, ms. */
    readonly againMs?: number;
  };
  readonly proxies: {
    readonly wanted: number;
    /** That take connections. */
    readonly ready: number;
    /** `<c>` leads to them. */
    readonly areUsed: boolean;
    /** Why the proxy does not take its present configuration. */
    readonly refused?: string;
    /** Why one of them does not run. */
    readonly trouble?: { readonly reason: string; readonly message: string };
  };
  /** Instances whose pods get other CPU and memory in place, and what that waits for. */
  readonly resizes: readonly { readonly name: string; readonly waitsFor: string }[];
  /**
   * Why the primary's Service does not lead to it, in the API server's words; absent = it does, or nobody
   * leads.
   */
  readonly unpublished: string;
  /** Why the writes do not go over, though both specs ask for it, as a sentence. */
  readonly siteChange: string;
  /** Why this cluster cannot replicate from the other until a user intervenes, with the remedy. */
  readonly siteFault: string;
  /** Nothing else is done with the cluster now, and its volumes grow by themselves all the same. */
  readonly growsWhileHeld: boolean;
  /** Of the cluster's own CA. */
  readonly rotation: {
    /** false = `<c>-ca` is a person's own. */
    readonly isOurs: boolean;
    /** When the CA that signs was made, and the oldest certificate that it signed, ms since 1970. */
    readonly made: Readonly<Record<"ca" | "certificates", number>>;
    /** Since when somebody wants new ones. */
    readonly asked: Readonly<Record<"ca" | "certificates", number>>;
    /** What the present change, or the taking up of certificates, waits for; absent = all have them. */
    readonly waitsFor?: string;
  };
  /** Of a certificate that others signed: why it is not shown, and what it is not good for. */
  readonly certified:
    | { readonly problem: string; readonly isOfIssuer?: true }
    | {
        readonly waitsFor?: string;
        /** The host in the application's Secret: clients there that check names are refused. */
        readonly lacks?: string;
      };
  readonly tls: {
    /** Of the certificate that ends first. */
    readonly notAfter: Date;
    readonly renewed: readonly string[];
    /** mysqld's, for status.tls; absent when it cannot be read. */
    readonly shown?: { readonly issuer: string; readonly notAfter: string };
  };
}

export type UpgradeCheck =
  /** What would stop working, each with its remedy. Empty if the check has passed. */
  | { readonly problems: readonly string[] }
  | { readonly waitsFor: string; readonly needsCurrentAgents?: true };

export interface OtherSite {
  /** As the agents are told it. */
  readonly followed: FollowedSite;
  /** As `status.replicaOf.source` has it. */
  readonly name: string;
  /** What its primary had executed when it was last told. */
  readonly executed?: string;
  /** Why there is no link yet, as the end of a sentence "waits for". */
  readonly waitsFor?: string;
}

/** One volume: what it is to have, what it has, and why not. */
export interface VolumeState {
  /** Of its claim. */
  readonly name: string;
  readonly instance: string;
  /** Its name in `spec.storage.extra`; absent = it holds the data. */
  readonly extra?: string;
  readonly wantedBytes: number;
  readonly hasBytes: number;
  /** What its growth waits for, as the end of a sentence; absent = it has what is wanted. */
  readonly waitsFor?: string;
  /** Only a person can end that. */
  readonly isStuck?: true;
  /** It is to grow by itself, and is as large as it may become by that. */
  readonly isAtMax?: true;
  /** Its StorageClass, and the one that it is to be exchanged for a volume of. */
  readonly storageClass?: string;
  readonly movesTo?: string;
  /** It is to be exchanged for a smaller one. */
  readonly shrinks?: true;
  /** It is a folder of the node's disk: a larger claim gives it no room. */
  readonly isFolder?: true;
}

export interface Retirement {
  readonly waiting: readonly { readonly name: string; readonly waitsFor: string }[];
  /** StatefulSets removed in this run. */
  readonly removed: readonly { readonly name: string; readonly volume: "retain" | "delete" | "none" }[];
}

/** Restarts and renewals that this run found to be done, and the step it took. */
export interface Rollout {
  readonly outdated: readonly { readonly name: string; readonly why: string }[];
  /** What the next step waits for; undefined when one was taken, or none is due. */
  readonly waitsFor?: string;
  /** The pod that was restarted. */
  readonly restarted?: { readonly name: string; readonly why: string };
  /** A person restarts (update.strategy onDelete). */
  readonly byHand: boolean;
  /** The next step waits for a person's word, not for time (update.canary, update.primary). */
  readonly byPerson?: true;
  /** It waits for a maintenance window. */
  readonly isWindow?: true;
  /** When the change was first seen that these restarts are for (RFC 3339); absent = there are none. */
  readonly since?: string;
}

/** Foreign objects that a feature met, with those that were met before it. */
export function withForeign(
  { observed }: { readonly observed: Partial<Observed> },
  found: readonly ForeignObject[],
): Pick<Partial<Observed>, "foreign"> {
  const foreign = [...(observed.foreign ?? []), ...found];
  return foreign.length === 0 ? {} : { foreign };
}
