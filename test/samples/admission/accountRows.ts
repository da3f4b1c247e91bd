/** Rows of docs/admission.md for MySQLUser and MySQLDatabase. */
export const ACCOUNT_REJECTION_ROWS = [
  {
    description: "a MySQL or Porpoise system account",
    expectedMessage: "spec.name: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  },
  {
    description: "a name with a space in it",
    expectedMessage: "spec.name: must be letters, digits and _ . - $; got a b. Choose another name.",
  },
  {
    description: "a long name",
    expectedMessage: "spec.name: must have at most 32 characters; got 33 from metadata.name. Set spec.name.",
  },
  {
    description: "an account that another MySQLUser manages",
    expectedMessage:
      "spec.name: api@% in cluster shop is already managed by MySQLUser retail/api. Edit that resource instead.",
  },
  {
    description: "a host that is not valid",
    expectedMessage:
      "spec.hosts: must be a host name, an address, a network or %; got a b. Use a value such as 10.1.% or 10.1.0.0/255.255.0.0.",
  },
  {
    description: "a privilege that can bypass fencing",
    expectedMessage:
      "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got SUPER. Use preset: admin.",
  },
  {
    description: "a preset together with privileges",
    expectedMessage:
      "spec.grants: requires exactly one of privileges, preset; got both on shop.*. Set exactly one.",
  },
  {
    description: "the `admin` preset on a single database",
    expectedMessage: 'spec.grants.scope: preset admin requires global scope; got shop.*. Set scope: "*.*".',
  },
  {
    description: "a scope without a dot",
    expectedMessage:
      'spec.grants.scope: must be a database, a table or everything; got shop. Write shop.*, shop.orders or "*.*".',
  },
  {
    description: "several privileges in one entry",
    expectedMessage:
      "spec.grants.privileges: must be the name of a privilege; got SELECT, INSERT. Use a value such as SELECT or CREATE VIEW, one per entry.",
  },
  {
    description: "rotation every few minutes",
    expectedMessage: "spec.rotate: must be whole hours or days; got 5m. Use a value such as 12h or 90d.",
  },
  {
    description: "rotation of a password that you supply",
    expectedMessage:
      "spec.rotate: requires a generated password; got 90d with password.secretName. Remove one of them.",
  },
  {
    description: "a collation that belongs to another character set",
    expectedMessage:
      "spec.collation: must belong to charset utf8mb4; got latin1_bin. Remove one of them, or make them match.",
  },
  {
    description: "an encrypted database in a cluster without encryption",
    expectedMessage:
      "spec.encrypted: cluster shop has no spec.encryption; got true. Remove it, or use an encrypted cluster.",
  },
  {
    description: "renaming a database",
    expectedMessage:
      "spec.name: cannot be changed after creation. Create a new MySQLDatabase; delete this one with deletionPolicy: retain to keep its tables.",
  },
  {
    description:
      "global privileges, roles or `adopt`, from [another namespace](security.md#cross-namespace-access)",
    expectedMessage:
      "spec.grants[0].scope: requires a namespace that the cluster trusts; got *.*. Limit the scope to application databases, or add retail to trustedNamespaces of platform/open.",
  },
];
