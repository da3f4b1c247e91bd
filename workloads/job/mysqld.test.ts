import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { JobMysqld } from "./mysqld";

/** Runs a script in place of mysqld. Its exit code shows which attempt has ended by itself. */
function startScript(script: string): Promise<JobMysqld> {
  const command = ["sh", "-c", script, "mysqld"];
  const config = { command, signal: new AbortController().signal, startIdleMs: 100 };
  return JobMysqld.start(config, createTemporaryDirectory(), {});
}

test("a start that hangs is repeated with another buffer pool size", async () => {
  const start = startScript('case "$*" in *pool-size=64M*) exec sleep 60;; esac; exit 7');
  await expect(start).rejects.toThrow("mysqld did not start: code 7");
});

test("the last attempt may be idle for longer", async () => {
  const start = startScript('case "$*" in *pool-size=96M*) sleep 0.5; exit 7;; esac; exec sleep 60');
  await expect(start).rejects.toThrow("mysqld did not start: code 7");
});
