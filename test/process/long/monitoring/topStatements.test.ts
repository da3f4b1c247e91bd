/** Tests which statements real agents report to `kubectl porpoise top`. */
import { expect, onTestFinished, test } from "vitest";
import type { TopStatementsReport } from "../../../../api/wire/statements";
import { waitUntil } from "../../../kit/waits";
import { createWriterTable, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { findReplica, startRelaxedCluster } from "../../../kit/loopback/steps";

test("the agents report the application's statements and none of their own", async () => {
  const cluster = await startRelaxedCluster({ subnet: 14, members: 2 });
  onTestFinished(() => cluster.close());
  const primary = await cluster.waitForPrimary();
  const listTexts = async (instance = primary): Promise<string[]> => {
    const { body } = await instance.requestAgent("GET", "/v1/statements");
    return (JSON.parse(body) as TopStatementsReport).statements.map(({ text }) => text);
  };
  await listTexts();
  await cluster.putIntent({ initialised: true });
  expect(await listTexts()).toEqual([]);

  await createWriterTable(cluster);
  const writer = new UniqueIdWriter(cluster, "majority");
  await waitUntil("writes", () => writer.acks.length >= 50).finally(() => writer.stop());
  const written = [
    expect.stringMatching(/^CREATE TABLE .*`ids`/),
    expect.stringMatching(/^INSERT INTO .*`ids`/),
  ];
  expect((await listTexts()).sort()).toEqual(written);
  // A replica also counts the statements that it applies to the application's database.
  const applied = await listTexts(findReplica(cluster, primary));
  expect(applied.filter((text) => !/^(BEGIN$|CREATE .*`app`)/.test(text))).toEqual([]);
}, 180_000);
