/** PUT /v1/agent: the agent restarts with the uploaded bundle while mysqld keeps running. */
import { objectSchema, booleanSchema, maybe, stringSchema, type InferMessage } from "./schema";

export const AGENT_UPDATE_RESPONSE_SCHEMA = objectSchema({
  /** Hex SHA-256 of the bundle that is now in place. */
  sha256: stringSchema,
  /** False if the agent is already running this bundle. */
  restarts: booleanSchema,
  /** The instance that took over as primary first. Absent if this member was not the primary. */
  transferredTo: maybe(stringSchema),
});
export type AgentUpdateResponse = InferMessage<typeof AGENT_UPDATE_RESPONSE_SCHEMA>;

/** A bundle of any release that is started with this flag prints BUNDLE_CHECK_OUTPUT and nothing else. */
export const BUNDLE_CHECK_FLAG = "--check";
export const BUNDLE_CHECK_OUTPUT = "porpoise-agent";
