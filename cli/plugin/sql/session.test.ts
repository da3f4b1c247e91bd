import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, onTestFinished, test } from "vitest";
import type { MySQLClusterStatus } from "../../../api/kinds/mysqlcluster";
import { POD_PATHS } from "../../../api/wire/paths";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import { buildMysqlClientCommand, MYSQL_CLIENT_SCRIPT } from "./session";

const members: MySQLClusterStatus["members"] = [
  { name: "shop-0", role: "primary", ready: true },
  { name: "shop-1", role: "replica", ready: false },
  { name: "shop-2", role: "replica", ready: true },
  { name: "shop-witness", role: "witness", ready: true },
];

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  cli.api.put({ ...buildSampleCluster(), status: { phase: "Ready", primary: "shop-0", members } } as never);
});

/** Splits the recorded kubectl call into its own arguments and those of the client script. */
function getKubectlCall(): { readonly exec: string; readonly client: readonly string[] } {
  const [words = []] = cli.executedCommands;
  const end = words.indexOf("--");
  return { exec: words.slice(0, end).join(" "), client: words.slice(end + 5) };
}

const [APP, ROOT] = ["/etc/porpoise/secrets/app", "/etc/porpoise/secrets/root"];

describe("the sql command", () => {
  test.each([
    [[], "shop-0-0", APP, "shop-0 (primary) [\\d]> "],
    [["--replica"], "shop-2-0", APP, "shop-2 (replica) [\\d]> "],
    [["--instance=shop-1"], "shop-1-0", APP, "shop-1 (replica) [\\d]> "],
    [["--as", "root"], "shop-0-0", ROOT, "shop-0 (primary) [\\d]> "],
    [["-u", "root"], "shop-0-0", ROOT, "shop-0 (primary) [\\d]> "],
  ])("with %j connects to pod %s", async (flags, pod, secret, prompt) => {
    expect((await cli.runCommand("sql", "shop", ...flags)).err).toBe("");
    const { exec, client } = getKubectlCall();
    expect(exec).toBe(`kubectl exec --context=test --namespace=retail --stdin ${pod} --container=mysql`);
    expect(client).toEqual([secret, prompt]);
  });

  test("passes the global flags to kubectl, including --as unless it names a MySQL account", async () => {
    await cli.runCommand(
      "sql",
      "--context=test",
      "--as=ann",
      "--as-group=staff",
      "--account=root",
      "--",
      "-e",
      "SELECT 1",
    );
    const { exec, client } = getKubectlCall();
    expect(exec).toContain("exec --context=test --as=ann --as-group=staff --namespace=retail");
    expect(client.slice(2)).toEqual(["-e", "SELECT 1"]);
    expect(cli.globalFlags?.as).toBe("ann");
    await cli.runCommand("sql", "--as=root");
    expect(cli.globalFlags?.as).toBeUndefined();
  });

  test("allocates a TTY when run in a terminal", async () => {
    cli.isAtTerminal = true;
    await cli.runCommand("sql");
    expect(getKubectlCall().exec).toContain("--stdin --tty");
  });

  test("prints the pod without connecting if -o is given", async () => {
    expect((await cli.runCommand("sql", "-o", "name")).out).toBe("pod/shop-0-0\n");
    expect(cli.executedCommands).toEqual([]);
  });

  test.each([
    [["--instance=shop-7"], "--instance must be one of shop-0, shop-1, shop-2; got shop-7"],
    [["--account=admin"], "--account must be one of app, root"],
  ])("rejects %j", async (flags, message) => {
    const { err, code } = await cli.runCommand("sql", ...flags);
    expect(err).toContain(message);
    expect(code).toBe(2);
  });

  test("fails if there is no primary or no ready replica", async () => {
    cli.api.put({ ...buildSampleCluster(), status: { phase: "NoQuorum", members: [] } } as never);
    expect((await cli.runCommand("sql")).err).toContain("cluster shop has no primary (phase NoQuorum)");
    expect((await cli.runCommand("sql", "--replica")).err).toContain("cluster shop has no ready replica");
  });
});

test("the mysql client receives the password through a pipe, not in arguments or the environment", () => {
  const folder = mkdtempSync(join(tmpdir(), "sql-"));
  try {
    const secret = join(folder, "secret");
    mkdirSync(secret);
    for (const [key, value] of Object.entries({ username: "app", password: 'a"b\\c #d\n', database: "app" }))
      writeFileSync(join(secret, key), value);
    const seen = 'echo "$@"; env; echo FILE; cat /dev/fd/3';
    writeFileSync(join(folder, "mysql"), `#!/bin/sh\n${seen}\n`, { mode: 0o755 });
    const env = { PATH: `${folder}:${process.env["PATH"]}` };
    const { stdout } = spawnSync("sh", ["-c", MYSQL_CLIENT_SCRIPT, "sh", secret, "ps> ", "-e", "SELECT 1"], {
      env,
      encoding: "utf8",
    });
    const [shown = "", file = ""] = stdout.split("FILE\n");
    expect(shown).toContain("--defaults-extra-file=/dev/fd/3 -e SELECT 1\n");
    expect(shown).toContain("MYSQL_HISTFILE=/dev/null");
    expect(shown).not.toContain("#d");
    expect(file).toContain('user="app"\npassword="a\\"b\\\\c #d"\n[mysql]\ndatabase="app"\n');
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.each([
  ["", POD_PATHS.mysqlSocket],
  ["ERROR 1045 (28000): Access denied", POD_PATHS.mysqlSocket],
  ["ERROR 1040 (HY000): Too many connections", POD_PATHS.adminSocket],
  ["full", POD_PATHS.adminSocket],
])("if the probe prints %j, root's input goes once to %s", (answer, socket) => {
  const folder = mkdtempSync(join(tmpdir(), "sql-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "root"));
  for (const key of ["username", "password"]) writeFileSync(join(folder, "root", key), "root");
  writeFileSync(join(folder, "sockets"), POD_PATHS.adminSocket);
  const client = `case "$*" in *Threads_connected*) cat >/dev/null; echo '${answer}';; *) grep socket= /dev/fd/3; cat;; esac`;
  writeFileSync(join(folder, "mysql"), `#!/bin/sh\n${client}\n`, { mode: 0o755 });
  const target = { instance: "shop-0", role: "primary", pod: "shop-0-0", account: "root" } as const;
  const [shell = "", ...args] = buildMysqlClientCommand(target, []).map((arg) =>
    arg.replace(POD_PATHS.secrets, folder).replace("/proc/net/unix", join(folder, "sockets")),
  );
  const env = { PATH: `${folder}:${process.env["PATH"]}` };
  const { stdout } = spawnSync(shell, args, { env, input: "DO 1", encoding: "utf8" });
  expect(stdout).toBe(`socket=${socket}\nDO 1`);
});
