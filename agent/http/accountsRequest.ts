/** Parses a request about accounts and checks that it is addressed to this cluster. */
import { parseWireMessage, type InferMessage } from "../../api/wire/schema";
import type { ACCOUNTS_INSPECTION_REQUEST_SCHEMA } from "../../api/wire/accountsInspection";
import type { PASSWORDS_REQUEST_SCHEMA } from "../../api/wire/passwords";
import type { DESIRED_ACCOUNTS_SCHEMA } from "../../api/wire/users";

export interface AccountsRequestRejection {
  readonly status: 400 | 409;
  readonly reason: string;
}

/** `clusterId` is the ID of this member's cluster, or undefined if the member does not know it yet. */
export function parseAccountsRequest<
  Schema extends
    | typeof PASSWORDS_REQUEST_SCHEMA
    | typeof DESIRED_ACCOUNTS_SCHEMA
    | typeof ACCOUNTS_INSPECTION_REQUEST_SCHEMA,
>(
  schema: Schema,
  body: unknown,
  clusterId: string | undefined,
): InferMessage<Schema> | AccountsRequestRejection {
  const message = parseWireMessage(schema, body);
  if (typeof message === "string") return { status: 400, reason: message };
  if (message.clusterId === clusterId) return message;
  return {
    status: 409,
    reason: `the request is for cluster ${message.clusterId}, but this member does not belong to that cluster`,
  };
}
