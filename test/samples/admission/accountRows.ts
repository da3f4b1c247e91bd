/** Rows of docs/admission.md for MySQLUser and MySQLDatabase. */
export const ACCOUNT_REJECTION_ROWS = [
  {
    what: "a MySQL or Porpoise system account",
    says: "spec.name: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  },
  {
    what: "a name with a space in it",
    says: "spec.name: must be letters, digits and _ . - $; got a b. Choose another name.",
  },
  {
    what: "a long name",
    says: "spec.name: must have at most 32 characters; got 33 from metadata.name. Set spec.name.",
  },
  {
    what: "an account that another MySQLUser manages",
    says: "spec.name: api@% in cluster shop is already managed by MySQLUser retail/api. Edit that resource instead.",
  },
  {
    what: "a host that is not valid",
    says: "spec.hosts: must be a host name, an address, a network or %; got a b. Use a value such as 10.1.% or 10.1.0.0/255.255.0.0.",
  },
  {
    what: "a privilege that can bypass fencing",
    says: "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got SUPER. Use preset: admin.",
  },
  {
    what: "a preset together with privileges",
    says: "spec.grants: requires exactly one of privileges, preset; got both on shop.*. Set exactly one.",
  },
  {
    what: "the `admin` preset on a single database",
    says: 'spec.grants.scope: preset admin requires global scope; got shop.*. Set scope: "*.*".',
  },
  {
    what: "a scope without a dot",
    says: 'spec.grants.scope: must be a database, a table or everything; got shop. Write shop.*, shop.orders or "*.*".',
  },
  {
    what: "several privileges in one entry",
    says: "spec.grants.privileges: must be the name of a privilege; got SELECT, INSERT. Use a value such as SELECT or CREATE VIEW, one per entry.",
  },
  {
    what: "rotation every few minutes",
    says: "spec.rotate: must be whole hours or days; got 5m. Use a value such as 12h or 90d.",
  },
  {
    what: "rotation of a password that you supply",
    says: "spec.rotate: requires a generated password; got 90d with password.secretName. Remove one of them.",
  },
  {
    what: "a collation that belongs to another character set",
    says: "spec.collation: must belong to charset utf8mb4; got latin1_bin. Remove one of them, or make them match.",
  },
  {
    what: "an encrypted database in a cluster without encryption",
    says: "spec.encrypted: cluster shop has no spec.encryption; got true. Remove it, or use an encrypted cluster.",
  },
  {
    what: "renaming a database",
    says: "spec.name: cannot be changed after creation. Create a new MySQLDatabase; delete this one with deletionPolicy: retain to keep its tables.",
  },
  {
    what: "global privileges, roles or `adopt`, from [another namespace](security.md#cross-namespace-access)",
    says: "spec.grants[0].scope: requires a namespace that the cluster trusts; got *.*. Limit the scope to application databases, or add retail to trustedNamespaces of platform/open.",
  },
];
