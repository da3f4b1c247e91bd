/** Types and helpers for MySQLUsers and MySQLDatabases, which together are called account resources. */
import { MYSQLDATABASE_KIND, type MySQLDatabase } from "../../../api/kinds/mysqldatabase";
import { MYSQLUSER_KIND, type MySQLUser } from "../../../api/kinds/mysqluser";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { ValidationProblem } from "../../../api/kinds/problem";
import { MANAGED_RESOURCE_VERBS, type RbacPermission } from "../../../api/kinds/permissions";
import type { KubeObject } from "../../../lib/kube/objects";

export type UserResource = MySQLUser & KubeObject;
export type DatabaseResource = MySQLDatabase & KubeObject;
export type AccountResource = UserResource | DatabaseResource;

export const ACCOUNT_PERMISSIONS: readonly RbacPermission[] = [
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLUSER_KIND, MYSQLDATABASE_KIND],
    verbs: ["list", "watch", "patch"],
    reason: "creates the declared accounts and databases, and removes the finalizers of deleted resources",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLUSER_KIND, MYSQLDATABASE_KIND],
    subresource: "status",
    verbs: ["patch"],
    reason: "reports the status of accounts and databases",
  },
  {
    apiVersion: "v1",
    kinds: ["Secret"],
    verbs: MANAGED_RESOURCE_VERBS,
    reason: "stores the password of each MySQLUser",
  },
];

export const isUserResource = (object: AccountResource): object is UserResource =>
  object.kind === MYSQLUSER_KIND;
export const isDatabaseResource = (object: AccountResource): object is DatabaseResource =>
  object.kind === MYSQLDATABASE_KIND;

/** `ensure: absent` drops the account regardless of the policy. */
export const isLockedOnDeletion = (object: AccountResource): boolean =>
  isUserResource(object) &&
  object.metadata.deletionTimestamp !== undefined &&
  object.spec.deletionPolicy === "lock" &&
  object.spec.ensure !== "absent";

/** Whether the user's Secrets outlive the resource. */
export const keepsCredentials = ({ spec }: UserResource): boolean =>
  (spec.deletionPolicy ?? "delete") !== "delete" && spec.ensure !== "absent";

/**
 * The webhooks' validation rules, which the controller runs again. `others` holds the earlier resources with
 * the same name in MySQL.
 */
export interface AccountResourceValidators {
  user(user: MySQLUser, cluster: MySQLCluster, others: readonly MySQLUser[]): readonly ValidationProblem[];
  database(
    database: MySQLDatabase,
    cluster: MySQLCluster,
    others: readonly MySQLDatabase[],
  ): readonly ValidationProblem[];
}

/** Returns the owner, such as "retail/api", that is recorded in MySQL with the account or database. */
export const formatAccountOwner = ({ metadata }: Pick<KubeObject, "metadata">): string =>
  `${metadata.namespace ?? ""}/${metadata.name}`;

export const getAccountResourceKey = (object: Pick<KubeObject, "kind" | "metadata">): string =>
  `${object.kind} ${formatAccountOwner(object)}`;

/**
 * `full` creates and updates the Secrets. `existing` updates them, but creates none for a resource that has no
 * account. `readOnly` writes nothing. With `none`, the user has no password, so the agent creates nothing.
 */
export type SecretsAccess = "full" | "existing" | "readOnly" | "none";
