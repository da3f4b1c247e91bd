/**
 * What the features found in one run, for those after them and for the status. What several of them read is
 * here; what one feature alone reads it adds in its own folder (tls/observed.ts):
 *
 *     declare module "./observed" { interface Observed { readonly tls: … } }
 */
import type { Options } from "../../api/plan/effectiveOptions";
import type { FollowedSite } from "../../api/wire/site";
import type { Credentials } from "../../agentClient/agents";
import type { ObservedInstance } from "../cluster/instance";
import type { ForeignObject } from "../../kube/foreign";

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
}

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
