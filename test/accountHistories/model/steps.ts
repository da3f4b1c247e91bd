/** The vocabulary of a history. Nothing in this folder imports product code. */

export type Preset = "readOnly" | "readWrite" | "owner" | "monitor" | "cdc" | "admin";

/** `*` stands for all databases or all tables, and a database name that ends in `%` is a pattern. */
export interface Scope {
  readonly database: string;
  readonly table: string;
}

/** The meaning of a grant, and one of its spellings. The model therefore never parses a spelling. */
export interface Grant extends Scope {
  readonly preset?: Preset;
  /** The names in SHOW PRIVILEGES, in upper case. */
  readonly privileges: readonly string[];
  readonly written: object;
}

/** In order of strictness. */
export const REQUIREMENTS = ["none", "ssl", "x509"] as const;
export type Requirement = (typeof REQUIREMENTS)[number];

export interface UserSpec {
  readonly hosts: readonly string[];
  readonly grants: readonly Grant[];
  readonly roles: readonly string[];
  readonly require: Requirement;
  readonly locked: boolean;
  readonly ensure: "present" | "absent";
  readonly deletionPolicy: "delete" | "lock" | "retain";
}

export interface DatabaseSpec {
  readonly readOnly: boolean;
  readonly ensure: "present" | "absent";
  readonly deletionPolicy: "delete" | "retain";
}

export type NamespaceAccess = "trusted" | "allowed" | "unlisted";

export interface StoredObject {
  readonly type: "view" | "procedure" | "trigger" | "event";
  readonly database: string;
  readonly name: string;
  /** The definer. */
  readonly user: string;
  readonly host: string;
}

export type Step =
  | { readonly kind: "applyUser"; readonly user: string; readonly spec: UserSpec }
  /** The accounts are first made with SQL, with other privileges and passwords, and perhaps with a further host. */
  | {
      readonly kind: "adoptUser";
      readonly user: string;
      readonly spec: UserSpec;
      readonly surplusHost?: string | undefined;
    }
  | { readonly kind: "deleteUser" | "rotate" | "editPassword" | "compromise"; readonly user: string }
  | { readonly kind: "setNamespace"; readonly namespace: string; readonly access: NamespaceAccess }
  | { readonly kind: "applyDatabase"; readonly database: string; readonly spec: DatabaseSpec }
  /** The database is first made with SQL, with the table `t`. */
  | { readonly kind: "adoptDatabase"; readonly database: string; readonly spec: DatabaseSpec }
  /** `blockDatabase` sets `readOnly` behind an open transaction, which `commit` ends. */
  | { readonly kind: "deleteDatabase" | "blockDatabase" | "commit"; readonly database: string }
  | { readonly kind: "createTable"; readonly database: string; readonly table: string }
  | { readonly kind: "define" | "dropObject"; readonly object: StoredObject }
  /** A tenant declares another account's user name with a host of its own, and deletes the resource again. */
  | { readonly kind: "namesake"; readonly user: string };

/** These affect all histories of a cluster. `delay` and `lag` put a replica behind until `catchUp`. */
export type ClusterEvent =
  | "backup"
  | "restore"
  | "failover"
  | "switchover"
  | "delay"
  | "lag"
  | "catchUp"
  | "endOverlap";

export const CLUSTER_NAMESPACE = "retail";
export const TABLES = ["t", "Late"] as const;
/** The first two octets of the clients' addresses. Members in their own network namespaces cannot reach loopback. */
export const NETWORK = process.env["CLIENT_NETWORK"] ?? "127.0";
export const CLIENT_ADDRESSES = [`${NETWORK}.3.1`, `${NETWORK}.2.1`] as const;

/** Covers both clients, and MySQL prefers it to the narrower hosts in other notations. */
export const WIDE_HOST = `${NETWORK}.2.0/23`;

/** While the wide host is closed, each of these declared hosts also has an account in CIDR notation. */
export const SUBSTITUTE_HOSTS: Readonly<Record<string, string>> = {
  [`${NETWORK}.2.0/255.255.255.0`]: `${NETWORK}.2.0/24`,
  [`${NETWORK}.3.%`]: `${NETWORK}.3.0/24`,
};

const NARROW_HOSTS = [`${NETWORK}.3.1`, ...Object.entries(SUBSTITUTE_HOSTS).flat()];

/** The hosts in the order in which MySQL prefers them, each with the clients and the other hosts that it covers. */
export const HOSTS: Readonly<Record<string, readonly string[]>> = {
  [`${NETWORK}.3.1`]: [`${NETWORK}.3.1`],
  [`${NETWORK}.2.0/24`]: [`${NETWORK}.2.1`],
  [`${NETWORK}.3.0/24`]: [`${NETWORK}.3.1`],
  [WIDE_HOST]: [...CLIENT_ADDRESSES, ...NARROW_HOSTS],
  [`${NETWORK}.2.0/255.255.255.0`]: [`${NETWORK}.2.1`],
  [`${NETWORK}.3.%`]: [`${NETWORK}.3.1`],
  "%": [...CLIENT_ADDRESSES, ...NARROW_HOSTS, WIDE_HOST],
};

export const DECLARABLE_HOSTS = Object.keys(HOSTS).filter(
  (host) => !Object.values(SUBSTITUTE_HOSTS).includes(host),
);
