import { createConnection } from "mysql2/promise";
import { expect, test } from "vitest";
import type { RouterMetadataConfig } from "../../../api/wire/proxy";
import { answerRouterMetadataQuery } from "./metadata";
import { startRouterMetadataServer } from "./server";

const config: RouterMetadataConfig = {
  metadataAddress: "127.0.0.1:28406",
  primaryAddress: "127.0.0.1:3306",
  replicaAddress: "127.0.0.1:3307",
};

test("reports the proxy's two ports as members and hides the metadata server", () => {
  const instances = answerRouterMetadataQuery(
    "select C.cluster_id from mysql_innodb_cluster_metadata.v2_instances I",
    config,
  );
  expect(instances?.map((row) => [row[3], row[5]])).toEqual([
    ["127.0.0.1:28406", '{"tags":{"_hidden":true}}'],
    ["127.0.0.1:3306", "{}"],
    ["127.0.0.1:3307", "{}"],
  ]);
  const members = answerRouterMetadataQuery(
    "SELECT member_id, member_host FROM replication_group_members",
    config,
  );
  expect(members?.map((row) => [row[2], row[4]])).toEqual([
    ["28406", "PRIMARY"],
    ["3306", "PRIMARY"],
    ["3307", "SECONDARY"],
  ]);
});

test("ignores Router's writes and returns no rows for unknown queries", () => {
  expect(
    answerRouterMetadataQuery("UPDATE mysql_innodb_cluster_metadata.v2_routers SET x = 1", config),
  ).toBeUndefined();
  expect(
    answerRouterMetadataQuery("SELECT address FROM mysql_innodb_cluster_metadata.v2_routers", config),
  ).toEqual([]);
});

test("serves the metadata over the MySQL protocol without a password", async () => {
  const server = startRouterMetadataServer(config);
  const connection = await createConnection({ host: "127.0.0.1", port: 28406, user: "nobody" });
  await connection.query("START TRANSACTION");
  const [rows] = await connection.query("SELECT * FROM mysql_innodb_cluster_metadata.schema_version");
  expect(rows).toEqual([{ c0: "2", c1: "2", c2: "0" }]);
  connection.destroy();
  await server.close();
});
