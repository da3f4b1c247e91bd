/** Types and helpers for MySQLUsers and MySQLDatabases, which together are called account resources. */
import { MYSQLDATABASE_KIND, type MySQLDatabase } from "../../api/kinds/mysqldatabase";
import { MYSQLUSER_KIND, type MySQLUser } from "../../api/kinds/mysqluser";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import type { Problem } from "../../api/kinds/problem";
import { KEEP, type Right } from "../../api/kinds/rights";
import type { KubeObject } from "../../kube/objects";

export type User = MySQLUser & KubeObject;
export type Database = MySQLDatabase & KubeObject;
export type Declared = User | Database;

export const RIGHTS: readonly Right[] = [
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLUSER_KIND, MYSQLDATABASE_KIND],
    verbs: ["list", "watch", "patch"],
    why: "creates the declared accounts and databases, and removes the finalizers of deleted resources",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLUSER_KIND, MYSQLDATABASE_KIND],
    part: "status",
    verbs: ["patch"],
    why: "reports the status of accounts and databases",
  },
  { apiVersion: "v1", kinds: ["Secret"], verbs: KEEP, why: "stores the password of each MySQLUser" },
];

export const isUser = (object: Declared): object is User => object.kind === MYSQLUSER_KIND;
export const isDatabase = (object: Declared): object is Database => object.kind === MYSQLDATABASE_KIND;

/**
 * The webhooks' validation rules, which the controller runs again. `others` holds the earlier resources with
 * the same name in MySQL.
 */
export interface DeclaredRules {
  user(user: MySQLUser, cluster: MySQLCluster, others: readonly MySQLUser[]): readonly Problem[];
  database(
    database: MySQLDatabase,
    cluster: MySQLCluster,
    others: readonly MySQLDatabase[],
  ): readonly Problem[];
}

/** Returns the owner, such as "retail/api", that is recorded in MySQL with the account or database. */
export const ownerOf = ({ metadata }: Pick<KubeObject, "metadata">): string =>
  `${metadata.namespace ?? ""}/${metadata.name}`;

export const keyOf = (object: Pick<KubeObject, "kind" | "metadata">): string =>
  `${object.kind} ${ownerOf(object)}`;
