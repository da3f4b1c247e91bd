/** Rows of docs/admission.md for MySQLUser and MySQLDatabase. */
import { clusterFixture, resourceFixture, type AdmissionDocRow } from "./fixtures";

export const ACCOUNT_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "a MySQL or Porpoise system account",
    create: resourceFixture("MySQLUser", { name: "root" }),
    expectedMessage: "spec.name: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
    isSchemaRule: true,
  },
  {
    description: "a name with a space in it",
    create: resourceFixture("MySQLUser", { name: "a b" }),
    expectedMessage: "spec.name: must be letters, digits and _ . - $; got a b. Choose another name.",
    isSchemaRule: true,
  },
  {
    description: "a long name",
    create: resourceFixture("MySQLUser", {}, "a".repeat(33)),
    expectedMessage: "spec.name: must have at most 32 characters; got 33 from metadata.name. Set spec.name.",
    isSchemaRule: true,
  },
  {
    description: "an account that another MySQLUser manages",
    namespace: "retail",
    existing: [resourceFixture("MySQLUser", {}, "api"), clusterFixture()],
    create: resourceFixture("MySQLUser", { name: "api" }),
    expectedMessage:
      "spec.name: api@% in cluster shop is already managed by MySQLUser retail/api. Edit that resource instead.",
  },
  {
    description: "a host that is not valid",
    create: resourceFixture("MySQLUser", { hosts: ["10.1.%", "a b"] }),
    expectedMessage:
      "spec.hosts: must be a host name, an address, a network or %; got a b. Use a value such as 10.1.% or 10.1.0.0/255.255.0.0.",
    isSchemaRule: true,
  },
  {
    description: "a privilege that can bypass fencing",
    create: resourceFixture("MySQLUser", { grants: [{ scope: "*.*", privileges: ["SUPER"] }] }),
    expectedMessage:
      "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got SUPER. Use preset: admin.",
  },
  {
    description: "the privilege to create unencrypted tables",
    create: resourceFixture("MySQLUser", {
      grants: [{ scope: "*.*", privileges: ["TABLE_ENCRYPTION_ADMIN"] }],
    }),
    expectedMessage:
      "spec.grants[0].privileges: is not allowed, because it can bypass spec.encryption; got TABLE_ENCRYPTION_ADMIN. Remove it.",
  },
  {
    description: "a global or unknown privilege on a database or table",
    create: resourceFixture("MySQLUser", { grants: [{ scope: "shop.*", privileges: ["ROLE_ADMIN"] }] }),
    expectedMessage:
      'spec.grants[0].privileges: must be a privilege on a database or table; got ROLE_ADMIN on shop.*. It applies to the whole server, so remove it or grant it on "*.*".',
  },
  {
    description: "a preset together with privileges",
    create: resourceFixture("MySQLUser", {
      grants: [{ scope: "shop.*", preset: "owner", privileges: ["SELECT"] }],
    }),
    expectedMessage:
      "spec.grants: requires exactly one of privileges, preset; got both on shop.*. Set exactly one.",
    isSchemaRule: true,
  },
  {
    description: "the `admin` preset on a single database",
    create: resourceFixture("MySQLUser", { grants: [{ scope: "shop.*", preset: "admin" }] }),
    expectedMessage: 'spec.grants.scope: preset admin requires global scope; got shop.*. Set scope: "*.*".',
    isSchemaRule: true,
  },
  {
    description: "a scope without a dot",
    create: resourceFixture("MySQLUser", { grants: [{ scope: "shop", privileges: ["SELECT"] }] }),
    expectedMessage:
      'spec.grants.scope: must be a database, a table or everything; got shop. Write shop.*, shop.orders or "*.*".',
    isSchemaRule: true,
  },
  {
    description: "a column privilege",
    create: resourceFixture("MySQLUser", { grants: [{ scope: "shop.*", privileges: ["SELECT (id)"] }] }),
    expectedMessage:
      "spec.grants.privileges: must be the name of a privilege; got SELECT (id). Use a value such as SELECT or CREATE VIEW, one per entry.",
    isSchemaRule: true,
  },
  {
    description: "rotation every few minutes",
    create: resourceFixture("MySQLUser", { rotate: "5m" }),
    expectedMessage: "spec.rotate: must be whole hours or days; got 5m. Use a value such as 12h or 90d.",
    isSchemaRule: true,
  },
  {
    description: "rotation of a password that you supply",
    create: resourceFixture("MySQLUser", { rotate: "90d", password: { secretName: "mine" } }),
    expectedMessage:
      "spec.rotate: requires a generated password; got 90d with password.secretName. Remove one of them.",
    isSchemaRule: true,
  },
  {
    description: "a collation that belongs to another character set",
    create: resourceFixture("MySQLDatabase", { charset: "utf8mb4", collation: "latin1_bin" }),
    expectedMessage:
      "spec.collation: must belong to charset utf8mb4; got latin1_bin. Remove one of them, or make them match.",
    isSchemaRule: true,
  },
  {
    description: "an encrypted database in a cluster without encryption",
    existing: [clusterFixture()],
    create: resourceFixture("MySQLDatabase", { encrypted: true }),
    expectedMessage:
      "spec.encrypted: cluster shop has no spec.encryption; got true. Remove it, or use an encrypted cluster.",
  },
  {
    description: "renaming a database",
    existing: [resourceFixture("MySQLDatabase", { name: "orders" })],
    patch: { spec: { name: "orders2" } },
    expectedMessage:
      "spec.name: cannot be changed after creation. Create a new MySQLDatabase; delete this one with deletionPolicy: retain to keep its tables.",
    isSchemaRule: true,
  },
  {
    description:
      "global privileges, roles or `adopt`, from [another namespace](security.md#cross-namespace-access)",
    namespace: "retail",
    existing: [clusterFixture({ allowedNamespaces: ["retail"] }, { name: "open", namespace: "platform" })],
    create: resourceFixture("MySQLUser", {
      cluster: "open",
      clusterNamespace: "platform",
      grants: [{ scope: "*.*", preset: "cdc" }],
    }),
    expectedMessage:
      "spec.grants[0].scope: requires a namespace that the cluster trusts; got *.*. Limit the scope to application databases, or add retail to trustedNamespaces of platform/open.",
  },
  {
    description: "a client certificate for an account that uses the [binlog Service](cdc.md)",
    existing: [clusterFixture({}, { name: "streamed" })],
    create: resourceFixture("MySQLUser", {
      cluster: "streamed",
      require: "x509",
      clientCertificate: true,
      grants: [{ scope: "*.*", preset: "cdc" }],
    }),
    expectedMessage:
      "spec.require: the binlog Service cannot forward client certificates; got x509. Set require: ssl, or binlogAccess: direct.",
  },
  {
    description: "an account that uses the binlog Service, while another Service has that name",
    existing: [
      clusterFixture({}, { name: "streamed" }),
      { kind: "Service", name: "streamed-binlog", spec: { clusterIP: "None" } },
    ],
    create: resourceFixture("MySQLUser", { cluster: "streamed", grants: [{ scope: "*.*", preset: "cdc" }] }),
    expectedMessage:
      "spec.grants: need the binlog Service, whose name belongs to something else; got streamed-binlog. Delete that Service, or set binlogAccess: direct.",
  },
  {
    description: "connection or hourly limits for an account that uses the binlog Service",
    existing: [clusterFixture()],
    create: resourceFixture("MySQLUser", {
      grants: [{ scope: "*.*", preset: "cdc" }],
      limits: { connections: 5 },
    }),
    expectedMessage:
      "spec.limits.connections: MySQL would count sessions through the binlog Service separately; got 5. Remove the limit, or set binlogAccess: direct.",
  },
  {
    description: "restricted hosts in a cluster with a [proxy](proxies.md#client-addresses)",
    existing: [clusterFixture({ proxy: { type: "haproxy" } }, { name: "proxied" })],
    create: resourceFixture("MySQLUser", { cluster: "proxied", hosts: ["10.1.%"] }),
    expectedMessage:
      "spec.hosts: cannot be enforced, because the cluster's proxy hides the clients' addresses; got 10.1.%. Remove hosts and set the cluster's networkPolicy.clients, or remove the proxy.",
  },
  {
    description: "adding a proxy while a MySQLUser has restricted hosts",
    namespace: "restricted",
    existing: [clusterFixture(), resourceFixture("MySQLUser", { hosts: ["10.1.%"] }, "back-office")],
    patch: { spec: { proxy: { type: "haproxy" } } },
    expectedMessage:
      "spec.proxy.type: would hide the clients' addresses from spec.hosts of MySQLUser restricted/back-office; got haproxy. Remove those hosts, and set spec.networkPolicy.clients instead.",
  },
];
