/** mysqld must start even when other pods have exhausted the node's asynchronous I/O limit. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { MysqldLab } from "../../../kit/lab/mysqldLab";

let lab: MysqldLab;
beforeAll(async () => {
  lab = await MysqldLab.open();
});
afterAll(() => lab.close());

/**
 * Really exhausting the limit would affect the whole machine, so this wrapper prints mysqld's error instead.
 */
const AIO_FAILURE_SCRIPT = `#!/bin/sh
case "$*" in
  *innodb-use-native-aio=OFF*) exec "$MYSQLD" "$@" ;;
  *) echo "2026-12-21T19:06:57.183705Z 1 [ERROR] [MY-012584] [InnoDB] io_setup() failed with EAGAIN after 5 attempts." >&2; exit 1 ;;
esac
`;

test("a member starts without native AIO when the node's limit is exhausted", async () => {
  const member = await lab.memberWithData(1);
  const script = join(lab.directory, "mysqld.sh");
  await writeFile(script, AIO_FAILURE_SCRIPT.replace("$MYSQLD", member.options.command[0] ?? ""), {
    mode: 0o755,
  });
  member.options = { ...member.options, command: [script] };
  await member.attach();
  await member.startMysqld(0);
  expect(await member.sql("SELECT @@innodb_use_native_aio native")).toEqual([{ native: 0 }]);
  expect(member.logLines.some((line) => line.includes("no asynchronous I/O slots left"))).toBe(true);
});
