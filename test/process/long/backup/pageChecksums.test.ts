/** Backups find a corrupt page in every format that InnoDB writes, and raise no false alarm. */
import { createHash } from "node:crypto";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { JobMysqld, NON_DURABLE_MYSQLD_OPTIONS } from "../../../../workloads/job/mysqld";
import { findCorruptPage, verifyCopiedData } from "../../../../workloads/dataDirectory/verify";
import { writeMysqldWrapperScript } from "../../../kit/backup/backupJob";
import { prepareMysqlPackage } from "../../../kit/process/mysqlPackage";

const ROWS = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900)
  SELECT i, REPEAT(SHA2(i, 256), IF(i % 100 = 0, 900, 3)), POINT(i, i) FROM n`;

test.each([
  { pageBytes: 16_384, isEncrypted: false, algorithm: "crc32" },
  { pageBytes: 16_384, isEncrypted: true, algorithm: "crc32" },
  { pageBytes: 4_096, isEncrypted: true, algorithm: "crc32" },
  { pageBytes: 8_192, isEncrypted: false, algorithm: "innodb" },
  { pageBytes: 32_768, isEncrypted: false, algorithm: "none" },
  { pageBytes: 65_536, isEncrypted: true, algorithm: "crc32" },
])(
  "checks pages of $pageBytes bytes, encrypted $isEncrypted, $algorithm",
  async ({ pageBytes, isEncrypted, algorithm }) => {
    const directory = await mkdtemp(join(tmpdir(), "pages-"));
    const finished = new AbortController();
    onTestFinished(async () => {
      finished.abort();
      if (process.env["KEEP"] === undefined)
        await rm(directory, { recursive: true, force: true, maxRetries: 3 });
    });
    const encryption = {
      secretName: "s",
      key: "key",
      secret: join(directory, "secret"),
      folder: join(directory, "memory"),
    };
    await mkdir(encryption.secret);
    await writeFile(join(encryption.secret, "current"), "a key that is long enough");
    const command = [writeMysqldWrapperScript(directory, prepareMysqlPackage())];
    const mysqld = { command, signal: finished.signal, ...(isEncrypted && { encryption }) };
    const datadir = join(directory, "data");
    const options = {
      ...NON_DURABLE_MYSQLD_OPTIONS,
      innodb_page_size: String(pageBytes),
      innodb_data_file_path: "ibdata1:24M;ibdata2:12M:autoextend",
    };
    const tables = {
      plain: "",
      // Page compression needs pages larger than a block of the file system.
      ...(pageBytes > 4_096 && { zlib: "COMPRESSION='zlib'", lz4: "COMPRESSION='lz4'" }),
      general: "TABLESPACE shared",
      ...(pageBytes <= 16_384 && { zip1: "KEY_BLOCK_SIZE=1", zip4: "KEY_BLOCK_SIZE=4" }),
    };

    await JobMysqld.initialise(mysqld, datadir, options);
    const server = await JobMysqld.start(mysqld, datadir, {
      ...options,
      innodb_checksum_algorithm: algorithm,
    });
    await server.query("CREATE DATABASE `a-b`");
    await server.query("CREATE TABLESPACE shared ADD DATAFILE 'shared.ibd'");
    await server.query("CREATE UNDO TABLESPACE more ADD DATAFILE 'more.ibu'");
    for (const [name, clause] of Object.entries(tables)) {
      const table = `\`a-b\`.${name}`;
      await server.query(
        `CREATE TABLE ${table} (id INT PRIMARY KEY, t TEXT, p POINT NOT NULL SRID 0, SPATIAL KEY (p)) ${clause}`,
      );
      await server.query(`INSERT INTO ${table} ${ROWS}`);
      await server.query(`ALTER TABLE ${table} ADD KEY (t(20))`);
      // A failed index build allocates pages that are never written.
      await expect(server.query(`ALTER TABLE ${table} ADD UNIQUE KEY (t(4))`)).rejects.toThrow("Duplicate");
      await server.query(`DELETE FROM ${table} WHERE id > 800`);
    }
    await server.query("CREATE TABLE `a-b`.words (t TEXT, FULLTEXT (t))");
    await server.query("CREATE TABLE `a-b`.parts (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2");
    // With small pages, these tables grow beyond the range of their first extent descriptor page.
    if (pageBytes === 4_096)
      for (const name of ["plain", "zip1"])
        await server.query(
          `INSERT INTO \`a-b\`.${name} SELECT id + 1000, REPEAT(HEX(RANDOM_BYTES(1024)), 24), p FROM \`a-b\`.general`,
        );
    if (isEncrypted) await server.query("ALTER TABLESPACE mysql ENCRYPTION='Y'");
    await server.query("ALTER UNDO TABLESPACE innodb_undo_002 SET INACTIVE");
    await server.stop();
    const copy = { mysqld, datadir, options };
    await expect(verifyCopiedData(copy, "shop-1")).resolves.toMatchObject({
      tableCount: Object.keys(tables).length + 2,
    });
    if (algorithm === "none") return;

    const flipBit = async (file: string, offset: number): Promise<void> => {
      const bytes = await readFile(join(datadir, file));
      bytes[offset] ^= 1;
      await writeFile(join(datadir, file), bytes);
    };
    const files = Object.keys(tables).map((name) =>
      name === "general" ? "shared.ibd" : `a@002db/${name}.ibd`,
    );
    for (const file of [...files, "ibdata1", "mysql.ibd", "undo_001", "more.ibu"]) {
      const offset = 4 * (Number(/zip(\d)/.exec(file)?.[1]) * 1_024 || pageBytes) + 60;
      await flipBit(file, offset);
      expect(await findCorruptPage(copy)).toMatchObject({
        file: expect.stringContaining(file),
        page: 4,
        fault: "checksum",
        suspectPage: { file, offset: offset - 60 },
      });
      await flipBit(file, offset);
    }
    if (pageBytes !== 16_384 || isEncrypted) return;

    const leaf = (await readFile(join(datadir, "shared.ibd"))).indexOf(
      createHash("sha256").update("555").digest("hex"),
    );
    await flipBit("shared.ibd", leaf);
    await expect(verifyCopiedData(copy, "shop-1")).rejects.toThrow(
      `page ${Math.floor(leaf / pageBytes)} of table a-b.general (file shared.ibd)`,
    );
    // mysqld itself reads the root page, and aborts.
    await flipBit("a@002db/plain.ibd", 4 * pageBytes + 200);
    await expect(verifyCopiedData(copy, "shop-1")).rejects.toThrow("page 4 of table a-b.plain");
  },
);
