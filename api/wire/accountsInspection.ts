/**
 * POST /v1/accounts/inspection (port 9443) compares declared accounts and databases with MySQL and changes
 * nothing. A replica cluster learns from it what its source has created (docs/adr/0058).
 */
import { passwordHashesSchema } from "./passwords";
import {
  booleanSchema,
  listSchema,
  maybe,
  nameSchema,
  objectSchema,
  stringSchema,
  trueOrAbsentSchema,
  truncatedStringSchema,
  type InferMessage,
} from "./schema";
import { BUILT_IN_SECRET, DESIRED_DATABASE, PASSWORD_POLICY, USER_DECLARATION } from "./users";

export const ACCOUNTS_INSPECTION_REQUEST_SCHEMA = objectSchema({
  clusterId: nameSchema,
  /** Their passwords and certificate subjects are not compared. */
  users: listSchema(USER_DECLARATION),
  databases: listSchema(DESIRED_DATABASE),
  /** The names in `users` that some declared user has as a role. */
  roles: maybe(listSchema(nameSchema)),
  policy: maybe(PASSWORD_POLICY),
  withInventory: trueOrAbsentSchema,
  /** The user names in the application and root Secrets. */
  logins: maybe(listSchema(objectSchema({ secret: BUILT_IN_SECRET, name: stringSchema }))),
});
export type AccountsInspectionRequest = InferMessage<typeof ACCOUNTS_INSPECTION_REQUEST_SCHEMA>;

/** The length of the longest "namespace/name". */
const boundedName = truncatedStringSchema(317);

const INSPECTED_OBJECT = objectSchema({
  /** The owner in the request. */
  owner: stringSchema,
  /** The resource that MySQL records as the owner, if any. */
  recordedOwner: maybe(boundedName),
  /** What applying the declaration would change. */
  changes: maybe(truncatedStringSchema(1_024)),
  /** Applying the declaration would give the account access that it does not have. */
  addsAccess: trueOrAbsentSchema,
  /**
   * The account's password hashes, even if they have expired. If Porpoise did not set them, an account with an owner
   * has a hash that no password matches, and any other account has none.
   */
  hashes: maybe(passwordHashesSchema(1)),
  /** The certificate subject that the account requires. */
  subject: maybe(boundedName),
  sealedLogin: maybe(stringSchema),
});
export type InspectedObject = InferMessage<typeof INSPECTED_OBJECT>;

const INSPECTED_LOGIN = objectSchema({
  secret: BUILT_IN_SECRET,
  /** The password hashes of the account in the request, the current one first. Empty if it does not exist. */
  hashes: listSchema(stringSchema),
  /** The source's Secret, which may name another account. */
  shared: maybe(
    objectSchema({
      sealed: stringSchema,
      hashes: listSchema(stringSchema),
      /** It was stored after that account's password last changed. */
      isNewer: booleanSchema,
    }),
  ),
});
export type InspectedLogin = InferMessage<typeof INSPECTED_LOGIN>;

const ACCOUNT_INVENTORY = objectSchema({
  /** The names of all accounts and databases that have a recorded owner. */
  accounts: listSchema(boundedName),
  databases: listSchema(boundedName),
  /** The cluster's own Secrets whose login MySQL does not accept. */
  rejectedSecrets: listSchema(BUILT_IN_SECRET),
});
export type AccountInventory = InferMessage<typeof ACCOUNT_INVENTORY>;

export const ACCOUNTS_INSPECTION_SCHEMA = objectSchema({
  /** This member already accepted writes when the inspection began, so no later change can be replicated. */
  isWritable: booleanSchema,
  /** Accounts and databases that do not exist are omitted. */
  users: listSchema(INSPECTED_OBJECT),
  databases: listSchema(INSPECTED_OBJECT),
  inventory: maybe(ACCOUNT_INVENTORY),
  logins: maybe(listSchema(INSPECTED_LOGIN)),
});
export type AccountsInspection = InferMessage<typeof ACCOUNTS_INSPECTION_SCHEMA>;
