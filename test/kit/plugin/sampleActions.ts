/** A sample command line for each action of the kubectl plugin, and the resources that the actions need. */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { MySQLUser } from "../../../api/kinds/mysqluser";

export const PLUGIN_ACTION_COMMAND_LINES: readonly (readonly string[])[] = [
  ["switchover", "shop"],
  ["switchover", "--to=shop-2", "--timeout=5m"],
  ["restart"],
  ["restart", "shop", "--force"],
  ["restart", "shop-1", "shop-2"],
  ["rebuild", "shop-2"],
  ["rebuild", "shop-2", "shop-0"],
  ["rebuild", "shop-2", "--from=backup", "--accept-loss", "--timeout=12h"],
  ["reconfigure", "shop", "max_connections=900", "sql_mode=ANSI,TRADITIONAL"],
  ["upgrade", "shop", "9.7", "--check"],
  ["upgrade", "shop", "9.7.5", "--image=corp/mysql:9.7.5"],
  ["failover", "shop-1", "--accept-data-loss"],
  ["verify", "shop", "--database=orders"],
  ["fence", "shop-2", "--force"],
  ["unfence", "shop-0", "shop-2"],
  ["skip", "shop", "3e11fa47-71ca-11e1-9e33-c80aa9429562:23", "--replace-with=DROP TABLE a.b, a.c"],
  ["stop", "shop"],
  ["start", "shop"],
  ["backup", "shop"],
  ["backup", "shop", "--snapshot"],
  ["backup", "shop", "--differential"],
  ["backup", "--database=orders", "--database=stock", "--store=second", "--expires=30d"],
  ["users", "create", "orders-api", "--database=orders"],
  ["users", "create", "dba", "--preset=owner", "--preset=monitor", "--database=orders", "--host=10.1.%"],
  ["users", "rotate", "web"],
  ["restore", "shop"],
  ["restore", "shop", "--to=yesterday 23:10"],
  ["restore", "shop", "--to=10 min ago", "--database=orders"],
  ["restore", "shop", "--to=latest", "--into=shop-restored"],
  ["restore", "shop", "--to=before 3e11fa47-71ca-11e1-9e33-c80aa9429562:4711", "--backup=monday"],
  ["create"],
  [
    "create",
    "till",
    "--memory=16Gi",
    "--cpu=4",
    "--storage=200Gi",
    "--storage-class=fast",
    "--database=till",
  ],
  ["toolbox", "shop"],
  ["toolbox", "shop", "--image=registry.example.com/tools:1", "--account=dba"],
];

const s3 = { bucket: "shop", region: "eu-west-1" };

export const PLUGIN_ACTION_CLUSTER_SPEC: MySQLClusterSpec = {
  storage: { size: "50Gi" },
  config: { max_connections: 800 },
  backup: {
    stores: [
      { name: "main", secretName: "keys", s3 },
      { name: "second", secretName: "keys", s3: { ...s3, bucket: "far" } },
    ],
  },
};

export const buildSucceededBackup = (name: string, endTime: string): MySQLBackup => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLBackup",
  metadata: { name, namespace: "retail" },
  spec: { cluster: "shop" },
  status: { phase: "Succeeded", endTime, store: { name: "main" } },
});

export const SAMPLE_WEB_USER: MySQLUser = {
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLUser",
  metadata: { name: "web", namespace: "retail" },
  spec: { cluster: "shop" },
};
