/** Migrates from older MySQL series and from MariaDB. `FROM=8.4,9.7-plain` selects other sources. */
import { describe } from "vitest";
import { defineOnlineMigrationTests } from "../../../kit/migration/onlineMigrationSuite";

const ORIGINS = (process.env["FROM"] ?? "5.7,5.7-plain,8.0,8.0-plain,mariadb,mariadb-11").split(",");

describe.each(ORIGINS)("migration from %s", defineOnlineMigrationTests);
