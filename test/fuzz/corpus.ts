/** Valid inputs for each parser, from which the fuzzer derives its mutations. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Buffer } from "node:buffer";
import { sampleHeartbeat, sampleHeartbeatReply, RAFT_CLUSTER_ID } from "../samples/raft";
import { buildSampleBinlog } from "../samples/binlog";
import { buildPacketHeader, RESPONSE } from "../../lib/mysqlProtocol/packets";

const ROOT = join(__dirname, "../..");
const file = (path: string): Buffer => readFileSync(join(ROOT, path));
const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const text = (...lines: readonly string[]): Buffer[] => lines.map((line) => Buffer.from(line));

const UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
const SHA = "a".repeat(64);
const AT = "2026-11-13T02:30:00.123Z";

export const GTID_SET_CORPUS = text(
  `${UUID}:1-5:7:11-18, 2174b383-5441-11e8-b90a-c80aa9429562:1-3`,
  `${UUID}:1-3:domain_1:5-9:11,\n${UUID}:other:1`,
  "",
);
export const QUANTITY_CORPUS = text("10Gi", "1.5Gi", "500m", "1e3", "0.1", "1E", "+12Ti", ".5", "1024");
export const DURATION_CORPUS = text("150ms", "10s", "1h30m", "5 m", "0", "90d");
export const OPTION_FILE_CORPUS = [
  ...text(
    `# Shop\r\n[client]\r\nport=3306\r\n[mysqld]\r\nsql_mode = "ANSI,TRADITIONAL" # both\r\nskip-name-resolve`,
    `max_connections=500\ninit_connect='SET @a = "#\\n"'\n!includedir /etc/mysql/conf.d/\n`,
  ),
  Buffer.from("\uFEFF[mysqld-9.7]\ntmp_table_size=256M\n", "utf16le"),
];
export const TIMESTAMP_CORPUS = text(
  "2026-11-13T02:30Z",
  "2026-11-13T02:30:15.123456+02:00",
  "1999-12-31T23:59:59-11:30",
);

export const BINLOG_CORPUS = [
  buildSampleBinlog({ previousGtids: `${UUID}:1-5`, gtids: [`${UUID}:6`, `${UUID}:7`] }),
  file("agent/binlog/testdata/tagged.000001"),
  file("agent/binlog/testdata/tagged.000002"),
].map((log) => log.subarray(0, 20_000));
export const ENCRYPTED_BINLOG_CORPUS = [file("agent/binlog/testdata/encrypted.000001").subarray(0, 2_000)];

/** Replication streams: each event is in its own packet, preceded by an OK byte. */
export const BINLOG_STREAM_CORPUS = BINLOG_CORPUS.map((log) => {
  const packets: Buffer[] = [];
  for (let at = 4; at + 19 <= log.length;) {
    const length = log.readUInt32LE(at + 9);
    const event = log.subarray(at, at + length);
    packets.push(buildPacketHeader(event.length + 1, 0), Buffer.of(RESPONSE.ok), event);
    at += length;
  }
  return Buffer.concat(packets);
});

const parts = [{ name: "data.0000.tar.zst", bytes: 12, sha256: SHA, iv: "b".repeat(32) }];
const backup = {
  clusterId: RAFT_CLUSTER_ID,
  cluster: "shop",
  namespace: "retail",
  backup: "nightly",
  gtids: `${UUID}:1-9`,
  version: "9.7.4",
  source: "shop-1",
  begunAt: AT,
  endedAt: AT,
  dataBytes: 100,
  storedBytes: 12,
  parts,
  options: { lower_case_table_names: "0", innodb_page_size: "16384" },
};
export const BACKUP_MANIFEST_CORPUS = [
  json({ format: 1, ...backup }),
  json({
    format: 1,
    ...backup,
    pageHashes: [{ ...parts[0], name: "hashes.0000.zst" }],
    fullBecause: { reason: "BaseMissing", message: "it has no manifest" },
  }),
  json({
    format: 4,
    ...backup,
    parts: [{ ...parts[0], name: "changes.0000.zst" }],
    base: { name: "c", sha256: SHA },
  }),
  json({ format: 1, ...backup, encrypted: { cipher: "aes-256-ctr", keyId: "c".repeat(16), mac: SHA } }),
];
const sql = "databases/shop.0000.sql.zst";
export const DUMP_MANIFEST_CORPUS = [
  json({
    format: 2,
    ...backup,
    parts: [{ ...parts[0], name: sql }],
    administrators: ["root@%"],
    lostDefiners: [],
    files: [{ holds: "database", database: "shop", parts: [sql] }],
  }),
];
const SEAL = {
  encrypted: { cipher: "aes-256-ctr", keyId: SHA.slice(0, 16), mac: SHA },
  path: "a/log/b.json",
};
const SEGMENT = {
  format: 1,
  number: 7,
  data: "0000000007.binlog.zst",
  bytes: 12,
  sha256: SHA,
  serverUuid: UUID,
  before: `${UUID}:1-9`,
  gtids: `${UUID}:10-12`,
  version: "9.7.4",
  firstCommit: AT,
  lastCommit: AT,
};
export const SEGMENT_MANIFEST_CORPUS = [json(SEGMENT), json({ ...SEGMENT, ...SEAL })];
const MARK = { format: 1, at: AT, gtids: `${UUID}:1-12`, number: 7 };
export const ARCHIVE_PROGRESS_CORPUS = [json(MARK), json({ ...MARK, ...SEAL })];

export const AGENT_STATE_CORPUS = [file("agent/store/testdata/state-format1.json")];
export const INTENT_CORPUS = [file("agent/http/testdata/intent-format1.json")];
export const DESIRED_ACCOUNTS_CORPUS = [
  json({
    clusterId: RAFT_CLUSTER_ID,
    revision: "r",
    databases: [{ owner: "retail/shop", name: "shop", present: true, adopt: false, readOnly: false }],
    users: [
      {
        owner: "retail/api",
        name: "api",
        hosts: ["%"],
        present: true,
        adopt: false,
        require: "ssl",
        hashes: [`$A$005$${"x".repeat(63)}`],
        roles: [],
        locked: false,
        grants: [{ scope: "shop.*", preset: "readWrite" }],
        limits: { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 },
      },
    ],
  }),
];
export const MEMBER_STATUS_CORPUS = [
  json({
    name: "shop-0",
    memberId: "shop-0.1",
    agentVersion: "0.1.0",
    generation: 1,
    role: "replica",
    term: 1,
    ready: true,
    phase: "following",
    mysqld: "running",
    errant: "",
    executed: `${UUID}:1-9`,
    configuration: { term: 1, version: 2, voters: ["shop-0.1"], witnesses: [], k: 1 },
    lastFailover: { at: AT, term: 1, to: "shop-0", reason: "bootstrap", phasesMs: { voting: 90 } },
    options: { refused: { max_connections: "no" } },
  }),
];
export const ACCOUNTS_INSPECTION_CORPUS = [
  json({
    isWritable: false,
    users: [
      {
        owner: "west/api",
        recordedOwner: "east/api",
        hashes: [`$A$005$${"a".repeat(63)}`],
        sealedLogin: "AAAA",
      },
    ],
    databases: [{ owner: "west/orders", changes: "database orders made read-only" }],
    inventory: { accounts: ["api"], databases: ["orders"], rejectedSecrets: ["app"] },
  }),
];

export const ACCOUNTS_REPORT_CORPUS = [
  json({
    revision: "r",
    isComplete: true,
    databases: [{ owner: "retail/shop", state: "absent" }],
    users: [{ owner: "retail/api", state: "refused", why: "MySQL says no", hosts: ["%"] }],
  }),
];
const beat = sampleHeartbeatReply("x-1.b");
export const PEER_FRAME_CORPUS = [
  json({ messages: [{ type: "hello" }], port: "3306", refused: "409: another cluster" }),
];

export const RAFT_MESSAGE_CORPUS = [
  json(sampleHeartbeat()),
  ...("message" in beat ? [json(beat.message)] : []),
  json({
    type: "vote",
    from: "x-1.b",
    clusterId: RAFT_CLUSTER_ID,
    term: 8,
    configTerm: 7,
    configVersion: 1,
    won: 1,
    transfer: 0,
    cause: "leader-silent",
    standing: { lastTerm: 7, received: `${RAFT_CLUSTER_ID}:1-7` },
  }),
  json({
    type: "markerReply",
    from: "x-1.b",
    clusterId: RAFT_CLUSTER_ID,
    term: 7,
    marker: `${RAFT_CLUSTER_ID}:8`,
    asked: 10,
  }),
];

const hex = (bytes: number): string => "5a".repeat(bytes);
export const SEALED_KEYRING_CORPUS = [
  json({ format: 1, keyId: hex(8), salt: hex(16), iv: hex(12), tag: hex(16), data: hex(200), sha256: SHA }),
];
export const KEYRING_CORPUS = [
  json({
    version: "1.0",
    elements: [{ user: "", data_id: `INNODBKey-${UUID}-1`, data_type: "AES", data: hex(32), extension: [] }],
  }),
];

export const SQL_FILE_CORPUS = [
  ...text(
    "-- MySQL dump 10.13\n/*!40101 SET NAMES utf8mb4 */;\nCREATE TABLE `été` (a INT);\nINSERT INTO t VALUES ('a\\'b');\n",
    "DELIMITER ;;\r\nCREATE PROCEDURE p() BEGIN SELECT 1; END;;\r\nDELIMITER ;\r\n",
    "\uFEFFSELECT '🐬';\rSELECT 2;\r",
  ),
  Buffer.from("\uFEFFSELECT 'é';\r\n", "utf16le"),
];

const LOG_HEADER =
  "mysqld, Version: 9.7.4 (GPL). started with:\nTcp port: 3306  Unix socket: s\nTime  Id Command  Argument\n";

export const QUERY_LOG_CORPUS = text(
  LOG_HEADER +
    "# Time: 2026-12-23T01:14:15.978261Z\n# User@Host: app[app] @ localhost []  Id:     8\n" +
    "# Query_time: 1.5  Lock_time: 0.0 Rows_sent: 1  Rows_examined: 1000\nuse `é`;\n" +
    "SET timestamp=1797988455;\nSELECT 'a\n# Time: b' /* x */;\n",
  LOG_HEADER +
    "2026-12-23T01:14:15.863141Z\t    8 Connect\tapp@10.1.0.7 on shop using SSL/TLS\n" +
    "2026-12-23T01:14:15.878055Z\t    8 Query\tselect 'é\nb'\n2026-12-23T01:14:16.598553Z\t    8 Quit\t\n",
);
