/** The state of one history: what it has declared, and what MySQL should therefore hold. */
import type { PrivilegeLevels, Right } from "./privileges";
import {
  CLUSTER_NAMESPACE,
  type DatabaseSpec,
  type NamespaceAccess,
  type Requirement,
  type StoredObject,
  type UserSpec,
} from "./steps";

export interface Account {
  readonly user: string;
  readonly host: string;
  rights: Right[];
  /** Rights that the account may or may not have, because the manual leaves it open. */
  optionalRights: Right[];
  roles: string[];
  /** Its write privileges on `*.*` may be granted on the pattern `%`, as they still are if it is retained. */
  mayUsePattern?: boolean;
  /** MySQL prefers a closed account for all its clients. */
  isShadowed?: boolean;
  /** The account remains only as a definer, and cannot log in. */
  isClosed: boolean;
}

export interface User {
  readonly name: string;
  readonly namespace: string;
  readonly hasOwnSecret: boolean;
  /** Undefined while there is no resource. */
  spec?: UserSpec;
  earlierSpecs: UserSpec[];
  /** The resource was deleted with a policy that keeps the accounts. */
  isRetained: boolean;
  accounts: Account[];
  isLocked: boolean;
  require: Requirement;
  /** Passwords are numbered from 1. These are the valid ones, with the current one first. */
  passwords: number[];
  passwordCount: number;
  /** The passwords up to this number were withdrawn, and not merely replaced. */
  withdrawnUpTo: number;
  /** ProxySQL does not know the passwords below this number, because they were replaced before it last learned the account. */
  firstProxyPassword?: number;
  isOverlapOver: boolean;
  compromises: number;
  /** Why the spec does not take full effect. */
  obstacles: ("forbidden" | "refused" | "missingTable" | "shadowed")[];
}

export interface Database {
  /** The name in the resource, which may have capitals. */
  readonly name: string;
  readonly namespace: string;
  spec?: DatabaseSpec;
  isBlocked: boolean;
}

/** What a restore replaces. The keys are the names as the server compares them. */
export interface Data {
  databases: Record<string, { tables: string[]; isReadOnly: boolean }>;
  objects: StoredObject[];
}

export interface Server {
  readonly levels: PrivilegeLevels;
  /** lower_case_table_names is 1. */
  readonly foldsCase: boolean;
  /** The server has the bugs that docs/accounts.md lists for MySQL 8.0.33. */
  readonly hasGrantBugs?: boolean;
  /** MySQL 8 prefers the wider of two hosts in CIDR notation. */
  readonly prefersWiderCidr?: boolean;
}

export interface State {
  /** Starts every name of this history, and no name of another. */
  readonly prefix: string;
  readonly server: Server;
  readonly namespaces: Record<string, NamespaceAccess>;
  /** A user takes only later users as roles, so that there are no cycles. */
  readonly users: readonly User[];
  readonly databases: readonly Database[];
  /** A database without a resource, which the second database's name would match if `_` were a wildcard. */
  readonly lookalike: string;
  data: Data;
  backup?: { readonly data: Data; readonly users: readonly User[] };
}

export const foldName = ({ foldsCase }: Server, name: string): string =>
  foldsCase ? name.toLowerCase() : name;

export const getAccess = ({ namespaces }: State, namespace: string): NamespaceAccess =>
  namespace === CLUSTER_NAMESPACE ? "trusted" : (namespaces[namespace] ?? "unlisted");

export function findByName<T extends { readonly name: string }>(all: readonly T[], name: string): T {
  const found = all.find((one) => one.name === name);
  if (found === undefined) throw new Error(`the history has no ${name}`);
  return found;
}

export const isPresent = ({ spec }: User | Database): boolean => spec?.ensure === "present";

export const listDefinedObjects = ({ data }: State, { name }: User, host: string): StoredObject[] =>
  data.objects.filter((object) => object.user === name && object.host === host);
