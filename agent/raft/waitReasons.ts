/** Describes what a configuration change is waiting for. Each result reads correctly after "Waiting for ". */
import { instanceOfMember } from "../../api/kinds/names";
import { admissible, unwantedVoters } from "./eligibleMembers";
import { settled } from "./membership";
import type { Change, State } from "./types";

/**
 * Returns undefined if the configuration matches the intent or this member is not the leader. `now` is
 * monotonic time in milliseconds.
 */
export function membershipWaitsFor(state: State, now: number): string | undefined {
  const { role } = state;
  if (role.role !== "leader" || state.durable.config === undefined) return undefined;
  if (role.acks === undefined) return "the number of acknowledgements is being set";
  if (!settled(state)) return "a majority of the voters has not stored the configuration yet";
  return role.change === undefined ? idleReason(state, now) : `waits for ${changeWaitsFor(role.change)}`;
}

const HOLDING: Readonly<Record<Change["kind"], (name: string) => string>> = {
  add: (name) => `${name} and the other voters to hold all that was committed`,
  remove: () => "the remaining voters to hold all that was committed",
  guard: () => "the replicas to hold all that was committed",
};

export function changeWaitsFor({ kind, member, stage }: Change): string {
  const name = instanceOfMember(member);
  switch (stage) {
    case "catchingUp":
      return `${name} to hold nearly all that the primary has`;
    case "raising":
      return "MySQL to wait for more acknowledgements";
    case "holding":
      return HOLDING[kind](name);
    case "spreading":
      return "a majority of the voters to have the new configuration on disk";
    case "silencing":
      return `${name} to acknowledge no more`;
    case "lowering":
      return "MySQL to wait for fewer acknowledgements";
  }
}

function idleReason(state: State, now: number): string | undefined {
  const { intent, durable } = state;
  const voters = durable.config?.voters.map(instanceOfMember) ?? [];
  const missing = (intent?.members ?? []).filter(
    ({ name, role }) => role !== "learner" && !voters.includes(name),
  );
  const able = admissible(state, now).map(({ id }) => instanceOfMember(id));
  const absent = missing.filter(({ name }) => !able.includes(name)).map(({ name }) => name);
  if (absent.length > 0) return `${absent.join(", ")} must follow first`;
  const extra = unwantedVoters(state).map(instanceOfMember);
  if (extra.length > 0) return `the rest without ${extra[0] ?? ""} could not elect or commit now`;
  return missing.length > 0
    ? `the voters with ${missing[0]?.name ?? ""} could not elect or commit now`
    : undefined;
}
