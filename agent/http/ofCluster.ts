/** Parses a request about accounts and checks that it is addressed to this cluster. */
import { messageIn, type MessageOf } from "../../api/wire/schema";
import type { TOLD_PASSWORDS } from "../../api/wire/passwords";
import type { WANTED_ACCOUNTS } from "../../api/wire/users";

export interface AccountsRefused {
  readonly status: 400 | 409;
  readonly reason: string;
}

/** `clusterId` is the ID of this member's cluster, or undefined if the member does not know it yet. */
export function messageOfCluster<Schema extends typeof TOLD_PASSWORDS | typeof WANTED_ACCOUNTS>(
  schema: Schema,
  body: unknown,
  clusterId: string | undefined,
): MessageOf<Schema> | AccountsRefused {
  const message = messageIn(schema, body);
  if (typeof message === "string") return { status: 400, reason: message };
  if (message.clusterId === clusterId) return message;
  return {
    status: 409,
    reason: `the request is for cluster ${message.clusterId}, but this member does not belong to that cluster`,
  };
}
