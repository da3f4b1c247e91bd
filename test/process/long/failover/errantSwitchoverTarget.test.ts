/** Tests that the preparation of a switchover does not spread the target's errant transactions. */
import { expect, onTestFinished, test } from "vitest";
import { startFirstTerm } from "../../../kit/lab/firstTerm";
import { MysqldLab, LONG_FENCE_TIMEOUTS } from "../../../kit/lab/mysqldLab";

test("a replica does not re-point to a switchover target that has an errant transaction", async () => {
  const lab = await MysqldLab.open();
  onTestFinished(() => lab.close());
  const member = (number: number) =>
    lab.memberWithData(number, { graceMs: 600_000, limits: LONG_FENCE_TIMEOUTS });
  const [leader, target, third] = [await member(1), await member(2), await member(3)];
  const follow = await startFirstTerm(leader, [target, third]);
  await leader.run(1, { name: "quiesce" });
  await leader.run(1, { name: "fence" });
  const committed = await leader.executedGtids();
  await target.sql(`DO WAIT_FOR_EXECUTED_GTID_SET('${committed}')`);
  await target.sql("SET GLOBAL super_read_only=OFF");
  await target.sql("CREATE DATABASE errant");
  target.mysql.expectReceivers();

  await expect(third.run(1, { ...follow, repointTarget: target.id })).rejects.toThrow(
    "the switchover target has transactions that the primary does not have",
  );

  expect(await third.run(1, follow)).toMatchObject({ type: "followed" });
  expect(await third.sql("SHOW DATABASES LIKE 'errant'")).toEqual([]);
});
