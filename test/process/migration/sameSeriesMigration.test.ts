/** Migrates from an external server of the series under test, which needs no further download. */
import { describe } from "vitest";
import { TESTED_MYSQL_SERIES } from "../../kit/process/mysqlPackage";
import { defineOnlineMigrationTests } from "../../kit/migration/onlineMigrationSuite";

describe.each([TESTED_MYSQL_SERIES])("migration from %s", defineOnlineMigrationTests);
