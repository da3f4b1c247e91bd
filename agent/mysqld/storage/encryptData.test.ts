import { expect, test } from "vitest";
import { buildEncryptionStatements } from "./encryptData";

test("moves tables out of the system tablespace, and encrypts the mysql tablespace last", () => {
  const statements = buildEncryptionStatements({
    readOnly: [{ name: "closed" }],
    databases: [{ name: "closed" }, { name: "a-b" }],
    tablespaces: [{ name: "together" }],
    tables: [
      { db: "closed", name: "t" },
      { db: "a-b", name: "größe" },
      { db: "a-b", name: "`odd`" },
    ],
    shared: [{ name: "a@002db/gr@1i@1je" }],
  });
  expect(statements.map(({ statement }) => statement)).toEqual([
    "ALTER DATABASE `closed` ENCRYPTION='Y'",
    "ALTER DATABASE `a-b` ENCRYPTION='Y'",
    "ALTER TABLESPACE `together` ENCRYPTION='Y'",
    "ALTER TABLE `closed`.`t` ENCRYPTION='Y'",
    "ALTER TABLE `a-b`.`größe` TABLESPACE=innodb_file_per_table ENCRYPTION='Y'",
    "ALTER TABLE `a-b`.```odd``` ENCRYPTION='Y'",
    "ALTER TABLESPACE mysql ENCRYPTION='Y'",
  ]);
});
