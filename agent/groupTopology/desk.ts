/** Holds the state of a group member and persists its durable part. */
import type { GroupAccount } from "../../api/wire/group";
import type { Agreement } from "../group/agree";
import type { LastGroup, Wanted } from "../group/types";
import type { GroupPort } from "../groupReplication/port";
import type { Place } from "../groupReplication/sql";
import type { Log } from "../log";
import type { ClockPort } from "../ports";
import type { Store } from "../store/store";
import { withGroup, type GroupState } from "./state";

export interface DeskPorts {
  readonly mysqld: GroupPort;
  readonly store: Pick<Store, "durable" | "save">;
  /** The pod's IP address. */
  readonly address: string;
  /** Returns the desired state, or undefined if the controller has not sent an intent yet. */
  readonly wanted: () => WantedCluster | undefined;
  readonly place: () => Omit<Place, "copies" | "clusterId" | "isMulti">;
  readonly tell: (account: GroupAccount) => void;
  readonly changed: (before: GroupState, after: GroupState) => void;
  /** Called when the group has elected this member, so clients of the primary may be routed here. */
  readonly elected: (epoch: number) => void;
  readonly clock: ClockPort;
  readonly log: Log;
  readonly fatal: (error: unknown) => void;
}

export interface WantedCluster extends Wanted {
  readonly clusterId: string;
  readonly formerClusterIds: readonly string[];
  /** The group should be in multi-primary mode. */
  readonly isMulti: boolean;
  readonly readOnly: boolean;
}

type Durable = GroupState["durable"];

export class Desk {
  private now: GroupState;

  constructor(readonly ports: DeskPorts) {
    this.now = {
      durable: ports.store.durable,
      mysqld: "down",
      others: [],
      leadership: "none",
      order: { do: "wait", reason: "starting" },
      isEnding: false,
      lagMs: 0,
      address: ports.address,
    };
  }

  get state(): GroupState {
    return this.now;
  }

  set(change: Partial<GroupState>): void {
    const before = this.now;
    this.now = { ...before, ...change };
    this.ports.changed(before, this.now);
  }

  /** Resolves once the change is on disk. */
  async save(change: Partial<Durable>): Promise<void> {
    this.set({ durable: { ...this.now.durable, ...change } });
    await this.ports.store.save(this.now.durable);
  }

  remember(group: LastGroup): Promise<void> {
    return this.save(withGroup(this.now.durable, group));
  }

  /** From this point, the member remembers only the group that it voted for. */
  agree({ term, to, group }: Agreement, ids = this.ofCluster()): Promise<void> {
    return this.save({ ...withGroup(this.now.durable, group), term, vote: to, ...ids });
  }

  /** An empty volume belongs to the cluster from its first vote. */
  ofCluster(): Partial<Durable> {
    const clusterId = this.ports.wanted()?.clusterId;
    return this.now.durable.clusterId === "" && clusterId !== undefined ? { clusterId } : {};
  }
}
