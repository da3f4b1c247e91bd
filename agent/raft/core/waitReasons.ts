/** Describes what a configuration change is waiting for. Each result reads correctly after "Waiting for ". */
import { getInstanceName } from "../../../api/kinds/names";
import { listPromotableNonVoters, listVotersToRemove } from "./eligibleMembers";
import { isConfigPersistedByQuorum } from "./membership";
import type { ConfigurationChange, RaftState } from "./types";
import { CHANGE_STAGE } from "./basicTypes";

/**
 * Returns undefined if the configuration matches the intent or this member is not the leader. `now` is
 * monotonic time in milliseconds.
 */
export function describeMembershipWait(state: RaftState, now: number): string | undefined {
  const { role } = state;
  if (role.role !== "leader" || state.durable.config === undefined) return undefined;
  if (role.requiredAcks === undefined)
    return "the primary to set the number of required semi-sync acknowledgements";
  if (!isConfigPersistedByQuorum(state)) return "a majority of voters to persist the current membership";
  return role.change === undefined
    ? describeWaitBeforeChange(state, now)
    : describeConfigChangeWait(role.change);
}

const MARKER_WAITS: Readonly<Record<ConfigurationChange["kind"], (name: string) => string>> = {
  add: (name) => `${name} and the other voters to receive all committed transactions`,
  remove: () => "the remaining voters to receive all committed transactions",
  enableSemiSync: () => "the replicas to receive all committed transactions",
};

export function describeConfigChangeWait({ kind, member, stage }: ConfigurationChange): string {
  const name = getInstanceName(member);
  switch (stage) {
    case CHANGE_STAGE.catchingUp:
      return `${name} to catch up with the primary`;
    case CHANGE_STAGE.raisingAcks:
      return "the primary to raise the number of required semi-sync acknowledgements";
    case CHANGE_STAGE.awaitingMarker:
      return MARKER_WAITS[kind](name);
    case CHANGE_STAGE.persistingConfig:
      return "a majority of voters to persist the new membership";
    case CHANGE_STAGE.stoppingAcks:
      return `${name} to stop acknowledging commits`;
    case CHANGE_STAGE.loweringAcks:
      return "the primary to lower the number of required semi-sync acknowledgements";
  }
}

function describeWaitBeforeChange(state: RaftState, now: number): string | undefined {
  const { intent, durable } = state;
  const voters = durable.config?.voters.map(getInstanceName) ?? [];
  const missing = (intent?.members ?? []).filter(
    ({ name, role }) => role !== "learner" && !voters.includes(name),
  );
  const able = listPromotableNonVoters(state, now).map(({ id }) => getInstanceName(id));
  const absent = missing.filter(({ name }) => !able.includes(name)).map(({ name }) => name);
  if (absent.length > 0) return `${absent.join(", ")} to connect to the primary`;
  const extra = listVotersToRemove(state).map(getInstanceName);
  if (extra.length > 0) return `enough healthy voters to keep a quorum after removing ${extra[0] ?? ""}`;
  return missing.length > 0
    ? `enough healthy voters to keep a quorum after adding ${missing[0]?.name ?? ""}`
    : undefined;
}
