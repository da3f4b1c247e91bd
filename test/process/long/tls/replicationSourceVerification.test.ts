/** Tests how a replica verifies a source that it knows only by IP address (see agent/mysqld/sql.ts). */
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  buildChangeSourceSql,
  getReplicationAccount,
  buildStartReceiverSql,
} from "../../../../agent/mysqld/sql";
import { createLoopbackCertificates } from "../../../kit/lab/certificates";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";

let lab: MysqldLab;
let source: LabMember;
let replica: LabMember;

beforeAll(async () => {
  lab = await MysqldLab.open();
  source = await lab.memberWithData(1);
  replica = await lab.memberWithData(2);
  for (const member of [source, replica]) await member.run(1, { name: "startMysqld" });
  await source.sql("SET GLOBAL offline_mode=OFF");
}, 300_000);
afterAll(() => lab.close());

/** Connects with the certificates in the `tls` directory and returns the receiver's state. */
async function tryReplication(tls: string): Promise<string> {
  const { host, port } = source;
  await replica.sql("STOP REPLICA");
  await replica.sql(buildChangeSourceSql({ host, port, tls, autoPosition: false }));
  await replica.sql(buildStartReceiverSql(getReplicationAccount(LAB_SECRETS)));
  let state = "";
  await waitUntil("the connection attempt to finish", async () => {
    const [status] = await replica.sql("SHOW REPLICA STATUS");
    state = `${String(status?.["Replica_IO_Running"])} ${String(status?.["Last_IO_Error"])}`;
    return state !== "Connecting "; // Neither connected nor refused yet.
  });
  return state;
}

test("a replica accepts only a source whose certificate is signed by the cluster's CA", async () => {
  const own = join(lab.directory, "tls");
  const other = join(lab.directory, "other");
  createLoopbackCertificates(join(lab.directory, "stranger"), ["127.0.9.99"]);
  mkdirSync(other);
  for (const file of ["tls.crt", "tls.key"]) copyFileSync(join(own, file), join(other, file));
  copyFileSync(join(lab.directory, "stranger", "ca.crt"), join(other, "ca.crt"));
  expect(await tryReplication(other)).toMatch(/certificate verify failed/);
  expect(await tryReplication(own)).toMatch(/^Yes /);
});
