/** A replica's pod ends in the middle of a transaction (mysql.md, Half-received transactions). */
import { expect, onTestFinished, test } from "vitest";
import { waitUntil } from "../../../testkit/waits";
import { firstTerm } from "../firstTerm";
import { BOOT_MS, Lab, SECRETS } from "../mysqld";
import { Wire } from "../wire";

const LARGE =
  "INSERT INTO app.big WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) SELECT i, REPEAT('x', 6000) FROM n";
const LOCKS = "SELECT 1 FROM performance_schema.data_locks WHERE object_name = 'big'";

test("its mysqld ends by itself without the rest, and has all of it after its start", async () => {
  const lab = await Lab.open();
  onTestFinished(() => lab.close());
  const a = await (await lab.member(1, { graceMs: 600_000 })).fromTemplate();
  const b = await (await lab.member(2)).fromTemplate();
  const wire = await Wire.open({ to: a, from: b.host });
  onTestFinished(() => wire.close());
  lab.detours.set(a.id, wire.address);
  const toFollow = await firstTerm(a, [b]);
  await a.run(1, { verb: "setAcks", k: 0 });
  const catchUp = () => waitUntil("b has all", async () => (await b.executed()) === (await a.executed()));
  const app = await a.connect(SECRETS.app);
  await app.query("CREATE TABLE app.big (id INT PRIMARY KEY, v TEXT)");
  await catchUp();

  wire.allow(3_000_000); // Of some 6 MB.
  await app.query(LARGE);
  app.destroy();
  await waitUntil("a worker holds a part of it", async () => (await b.sql(LOCKS)).length > 0);
  const pid = await b.pid();
  await b.mysql.stop({ clean: true, limitMs: 40_000 }); // MySQL would wait for 60 s.
  const end = () => b.logged.find((line) => line.includes(`mysqld ${pid} ended`));
  await waitUntil("its end", () => end() !== undefined);
  expect(end()).toContain("code 0");

  wire.allow(Infinity);
  await b.run(1, { verb: "startMysqld" }, BOOT_MS);
  await b.run(1, toFollow);
  await catchUp();
  expect(await b.sql("SELECT COUNT(*) n FROM app.big")).toEqual([{ n: 1_000 }]);
});
