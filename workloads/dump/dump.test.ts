import { Readable } from "node:stream";
/** Tests the manifest of a logical backup and how its contents are read from a server. */
import { buffer } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import type { DumpManifest } from "../../api/wire/backups";
import { formatDumpPartName, parseDumpManifest, getDumpFileParts } from "../repository/catalog/dump";
import { formatBackupManifest, parseBackupManifest } from "../repository/catalog/manifest";
import { SAMPLE_BACKUP_MANIFEST } from "../../test/samples/backupManifest";
import { splitIntoChunks } from "../../test/kit/streams";
import { dumpAccounts, makeGrantPortable, sortRolesBeforeMembers, getObjectGrantDatabase } from "./accounts";
import { selectDatabases, filterUserDatabases } from "./databases";
import { buildEventStatusStatements } from "./events";
import { fillDumpSkeleton, type DumpTableReader } from "../../lib/sqlDump/skeleton";
import { stripServerSpecificClauses } from "../../lib/sqlDump/portable";
import { findDumpObjectAtLine } from "./verifySchema";
import { groupRowsIntoInserts } from "../../lib/sqlDump/rows";

const sha256 = "0".repeat(64);
const SHOP = formatDumpPartName({ holds: "database", database: "shop" }, 0);
const MORE = formatDumpPartName({ holds: "database", database: "shop" }, 1);
const ACCOUNTS = formatDumpPartName({ holds: "accounts" }, 0);
const MANIFEST: DumpManifest = {
  ...SAMPLE_BACKUP_MANIFEST,
  format: 2,
  storedBytes: 30,
  parts: [ACCOUNTS, SHOP, MORE].map((name) => ({ name, bytes: 10, sha256 })),
  files: [
    { holds: "accounts", parts: [ACCOUNTS] },
    { holds: "database", database: "shop", parts: [SHOP, MORE] },
  ],
  administrators: ["root"],
  lostDefiners: [],
};

describe("logical backup manifest", () => {
  test("round-trips and lists the parts of each file", () => {
    const manifest = parseDumpManifest("x", formatBackupManifest(MANIFEST));
    expect(manifest).toEqual(MANIFEST);
    expect(manifest.files.map((file) => getDumpFileParts(manifest, file).map(({ name }) => name))).toEqual([
      [ACCOUNTS],
      [SHOP, MORE],
    ]);
  });

  test("is rejected as a logical backup where a physical backup is required", () =>
    expect(() => parseBackupManifest("x", formatBackupManifest(MANIFEST))).toThrow(
      "the manifest of x describes a logical backup (SQL dump), but a physical backup is required",
    ));

  test.each<[string, object, RegExp]>([
    [
      "a part that no file has",
      { files: MANIFEST.files.slice(0, 1) },
      /lists different parts in "files" and "parts"/,
    ],
    ["a database without a name", { files: [{ holds: "database", parts: [SHOP] }] }, /no valid "files" list/],
    ["a row that is not text", { agentRows: { withdrawal: [[1]] } }, /invalid "agentRows"/],
    ["no list of administrators", { administrators: undefined }, /no valid "administrators"/],
  ])("is rejected when it has %s", (_, change, expectedMessage) =>
    expect(() => parseDumpManifest("x", JSON.stringify({ ...MANIFEST, ...change }))).toThrow(expectedMessage),
  );
});

test("dump part names use only safe characters, sort in order and are unique", () => {
  const name = (database: string, number = 0) => formatDumpPartName({ holds: "database", database }, number);
  expect(name("shop_2-b", 12)).toBe("databases/shop_2-b.0012.sql.zst");
  const odd = ["a b", "a.b", "a/b", "../b", "äb", "a'b", "a_b"].map((each) => name(each));
  expect(new Set(odd).size).toBe(odd.length);
  for (const each of odd) expect(each).toMatch(/^databases\/[\w-]+(~[0-9a-f]{8})?\.0000\.sql\.zst$/);
});

describe("database selection", () => {
  const all = filterUserDatabases(
    ["app", "mysql", "porpoise", "Shop", "sys"].map((name) => ({ name, bytes: "10" })),
  );

  test("excludes MySQL's and Porpoise's system databases", () =>
    expect(all.map(({ name }) => name)).toEqual(["app", "Shop"]));

  test("selects databases by name, ignoring case only if the server does", () => {
    expect(selectDatabases(all, undefined, { ignoresCase: false })).toEqual(all);
    expect(selectDatabases(all, ["shop"], { ignoresCase: true })).toEqual([{ name: "Shop", bytes: 10 }]);
    expect(() => selectDatabases(all, ["shop", "app"], { ignoresCase: false })).toThrow(
      "database shop does not exist. Available databases: app, Shop",
    );
  });
});

describe("account dump", () => {
  test("sorts roles before their members", () => {
    const account = (user: string) => ({ user, host: "%" });
    const edge = (role: string, user: string) => ({ role, role_host: "%", user, host: "%" });
    const all = ["ann", "boss", "reader", "writer"].map(account);
    const roles = [edge("writer", "boss"), edge("reader", "writer"), edge("gone", "ann")];
    expect(sortRolesBeforeMembers(all, roles).map(({ user }) => user)).toEqual([
      "ann",
      "reader",
      "writer",
      "boss",
    ]);
  });

  test.each([
    ["GRANT SELECT ON *.* TO `ann`@`%`", undefined],
    ["GRANT ALL PRIVILEGES ON `shop`.* TO `ann`@`%`", undefined],
    ["GRANT `reader`@`%` TO `ann`@`%`", undefined],
    ["GRANT SELECT (`id`), INSERT ON `a``b`.`t` TO `ann`@`%`", "a`b"],
    ["GRANT EXECUTE ON PROCEDURE `shop`.`spent` TO `ann`@`%`", "shop"],
  ])("returns a database only for a table or routine grant: %s", (grant, database) =>
    expect(getObjectGrantDatabase(grant)).toBe(database),
  );

  test.each([
    ["root", "SET_ANY_DEFINER", false],
    ["root", "SET_USER_ID", false],
    ["root", "ALLOW_NONEXISTENT_DEFINER,SET_ANY_DEFINER", false],
    [null, "SET_ANY_DEFINER", true],
  ])(
    "omits only the definer privilege that agents grant: kind %s, %s",
    async (kind, privileges, isDumped) => {
      const query = async (statement: string) => {
        if (statement.includes("porpoise.account")) return [{ user: "admin", host: "localhost", kind }];
        return statement.startsWith("SHOW GRANTS")
          ? [{ a: `GRANT ${privileges} ON *.* TO \`admin\`@\`localhost\`` }]
          : [];
      };
      const { accountsSql } = await dumpAccounts(query, { databases: [], mustLoadGrantTables: false });
      expect(accountsSql.includes(privileges)).toBe(isDumped);
    },
  );

  test("includes users and administrators with their grants on dumped databases, but no system accounts", async () => {
    const named = (name: string, kind: string | null = null) => ({ user: name, host: "%", kind });
    const responses: Readonly<Record<string, readonly object[]>> = {
      "SHOW CREATE USER 'ann'@'%'": [{ a: "CREATE USER `ann`@`%` IDENTIFIED WITH 'x' AS 0x01" }],
      "SHOW CREATE USER 'admin'@'%'": [{ a: "CREATE USER `admin`@`%`" }],
      "SHOW GRANTS FOR 'ann'@'%'": [
        { a: "GRANT USAGE ON *.* TO `ann`@`%`" },
        { a: "GRANT SELECT ON `shop`.`t` TO `ann`@`%`" },
        { a: "GRANT SELECT ON `other`.`t` TO `ann`@`%`" },
      ],
      "SHOW GRANTS FOR 'admin'@'%'": [{ a: "GRANT ALL ON *.* TO `admin`@`%`" }],
    };
    const queries: string[] = [];
    const query = (statement: string) => {
      queries.push(statement);
      if (/mysql\.(role_edges|\w+_priv)/.test(statement)) return Promise.resolve([]);
      if (statement.includes("information_schema"))
        return Promise.resolve([{ definer: "ann@%" }, { definer: "legacy@10.%" }]);
      if (!statement.includes("mysql.user")) return Promise.resolve((responses[statement] ?? []) as never);
      const all = [named("admin", "root"), named("ann"), named("mysql.sys"), named("agent", "system")];
      return Promise.resolve([
        ...all.map((one) => ({ ...one, has_secondary: 1 })),
        named("porpoise_repl", "system"),
      ]);
    };
    expect(await dumpAccounts(query, { databases: ["shop"], mustLoadGrantTables: true })).toEqual({
      accountsSql: [
        "SET NAMES utf8mb4;",
        "CREATE USER IF NOT EXISTS `admin`@`%`;",
        "CREATE USER IF NOT EXISTS `ann`@`%` IDENTIFIED WITH 'x' AS 0x01;",
        "GRANT ALL ON *.* TO `admin`@`%`;",
        "GRANT USAGE ON *.* TO `ann`@`%`;",
        "",
      ].join("\n"),
      grantsSql: "SET NAMES utf8mb4;\nGRANT SELECT ON `shop`.`t` TO `ann`@`%`;\n",
      administrators: ["admin"],
      owners: [],
      dualPasswordAccounts: ["ann@%"],
      lostDefiners: ["legacy@10.%"],
    });
    expect(queries[0]).toBe("FLUSH PRIVILEGES");
  });
});

test("enables a replica's events if they are enabled on the primary, except one-time events that may have run", () => {
  const event = (name: string, more = {}) => ({
    db: "shop",
    name,
    definer: "ann@x@%",
    altered: 5,
    gone: 0,
    charset: "utf8mb4",
    collation: "utf8mb4_bin",
    ...more,
  });
  const notes = ["on", "once", "altered"].map((name) => ({ db: "shop", name, altered: 5 }));
  const events = [event("on"), event("off"), event("once", { gone: 1 }), event("altered", { altered: 6 })];
  const alters = buildEventStatusStatements(events, notes).filter((statement) =>
    statement.startsWith("ALTER"),
  );
  expect(alters).toEqual([
    "ALTER DEFINER='ann@x'@'%' EVENT `shop`.`on` ENABLE",
    "ALTER DEFINER='ann@x'@'%' EVENT `shop`.`off` DISABLE",
    "ALTER DEFINER='ann@x'@'%' EVENT `shop`.`once` DISABLE",
    "ALTER DEFINER='ann@x'@'%' EVENT `shop`.`altered` DISABLE",
  ]);
  // In gbk, the bytes of this name could break the quoting.
  expect(buildEventStatusStatements([event("größe", { charset: "gbk" })], notes)).toEqual([]);
});

test("strips encryption and tablespace clauses from definitions, but not from comments", () => {
  const comment = "COMMENT 'a'' /*!80016 ENCRYPTION=''Y'' */ ) /*!50100 TABLESPACE `a` */'";
  const table = (own: string, shared: string): string =>
    `CREATE TABLE \`t\` (\n  \`a\` int ${comment}\n)${shared} ENGINE=InnoDB${own}`;
  for (const own of [" /*!80016 ENCRYPTION='Y' */", " ENCRYPTION='N'"])
    for (const shared of [
      "",
      " /*!50100 TABLESPACE `a``b` */",
      " /*!50100 TABLESPACE `innodb_system` STORAGE DISK */",
    ])
      expect(stripServerSpecificClauses(table(own, shared))).toBe(table("", ""));
  expect(
    stripServerSpecificClauses("CREATE DATABASE `a` /*!40100 X */ /*!80016 DEFAULT ENCRYPTION='N' */;"),
  ).toBe("CREATE DATABASE `a` /*!40100 X */;");
});

/** Runs `fillDumpSkeleton` on the text, split into chunks of the given size. */
async function fillSkeleton(text: string, size: number): Promise<string> {
  const inside: DumpTableReader = {
    table: (db, name) => Promise.resolve({ definition: `TABLE ${db} ${name}`, columns: [] }),
    async *rows(db, name) {
      yield Buffer.from(`ROWS ${db} ${name}\n`);
    },
  };
  const chunks = splitIntoChunks(Buffer.from(text, "latin1"), size);
  return (await buffer(fillDumpSkeleton(chunks, inside))).toString("latin1");
}

test("inserts tables and rows into mysqldump's skeleton and leaves stored programs unchanged", async () => {
  const key = "/*!40000 ALTER TABLE `a``b` DISABLE KEYS */;\n";
  const program =
    "DELIMITER ;;\nUSE `c`;\r\nCREATE TABLE `a` (\n\xe4;\n /*!80016 ENCRYPTION='Y' */;;\nDELIMITER ;\n";
  const frame = `USE \`s\`;\nCREATE TABLE \`a\`\`b\` (\n  \`x;\` int\n) ENGINE=X;\n-- WHERE:  FALSE\n${key}${program}end`;
  for (const size of [1, 7, 1_000])
    expect(await fillSkeleton(frame, size)).toBe(
      `USE \`s\`;\nTABLE s a\`b;\n${key}ROWS s a\`b\n${program}end\n`,
    );
});

/** Builds statements from server output that arrives in chunks of the given size. */
async function buildStatements(written: string, size: number): Promise<string> {
  let at = 0;
  const read = (): Promise<Buffer> => Promise.resolve(Buffer.from(written.slice(at, (at += size))));
  return String(await buffer(groupRowsIntoInserts("INSERT ", read)));
}

test("splits rows into statements of about 1 MiB regardless of chunk boundaries", async () => {
  const row = `('${"x".repeat(300_000)}')`;
  for (const size of [1 + 1, 65_536, 10_000_000]) {
    expect(await buildStatements(";\n", size)).toBe("");
    expect(await buildStatements(",(1)\n,(2)\n;\n", size)).toBe("INSERT (1)\n,(2)\n;\n");
    await expect(buildStatements(",(1)\nNULL\n;\n", size)).rejects.toThrow("a row is longer than");
  }
  const long = await buildStatements(`${`,${row}\n`.repeat(10)};\n`, 65_536);
  const statements = long.split(";\n").slice(0, -1);
  expect(statements.length).toBeGreaterThan(1);
  expect(
    statements.flatMap((each) =>
      each
        .replace(/^INSERT /, ",")
        .trimEnd()
        .split("\n"),
    ),
  ).toEqual(Array.from({ length: 10 }, () => `,${row}`));
});

test("names the object that a rejected line of a dump belongs to", async () => {
  const text =
    "USE `shop`;\n--\n-- Table structure for table `a`\n--\nCREATE\n--\n-- Dumping routines for database 'shop'\n--\nX\n";
  const at = (line: number) => findDumpObjectAtLine(Readable.from([Buffer.from(text)]), line);
  expect([await at(1), await at(5), await at(9)]).toEqual([
    undefined,
    "table shop.a",
    "the stored programs of shop",
  ]);
});

test("rewrites an 8.0 grant of SET_USER_ID to work on later series and leaves other grants unchanged", () => {
  const grant = (privileges: string): string =>
    `GRANT ${privileges} ON *.* TO \`ann\`@\`%\` WITH GRANT OPTION`;
  const written = makeGrantPortable(grant("ROLE_ADMIN,SET_USER_ID,SHOW_ROUTINE"));
  const choices = [...written.matchAll(/X'(\w+)'/g)].map(([, hex = ""]) =>
    Buffer.from(hex, "hex").toString(),
  );
  expect(written).toContain("IF(FALSE /*!80200 OR TRUE */, ");
  expect(choices).toEqual([
    grant("ROLE_ADMIN,SET_ANY_DEFINER,ALLOW_NONEXISTENT_DEFINER,SHOW_ROUTINE"),
    grant("ROLE_ADMIN,SET_USER_ID,SHOW_ROUTINE"),
  ]);
  const others = [grant("SHOW_ROUTINE"), "GRANT SELECT ON `SET_USER_ID`.* TO `SET_USER_ID`@`%`"];
  expect(others.map(makeGrantPortable)).toEqual(others);
});
