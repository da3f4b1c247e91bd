import { spawnSync } from "node:child_process";
import { beforeEach, describe, expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import { COMPLETION_SCRIPTS, COMPLETION_SHELLS } from "../completion/scripts";

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  cli.api.put(buildSampleCluster());
  cli.api.put({ ...buildSampleCluster(), metadata: { name: "web", namespace: "sales" } });
});

/** Returns the completion candidates without their descriptions. */
async function getCandidates(...line: readonly string[]): Promise<string[]> {
  const { out, err } = await cli.runCommand("__complete", "--", ...line);
  expect(err).toBe("");
  const lines = out.trim().split("\n");
  expect(lines.pop()).toBe(":4");
  return lines.map((one) => one.split("\t")[0] ?? "");
}

describe("shell completion", () => {
  test.each([
    [["stat"], ["status"]],
    [["status", ""], ["shop"]],
    [["status", "-n", "sales", "w"], ["web"]],
    [
      ["status", "-A", ""],
      ["shop", "web"],
    ],
    [["status", "--wa"], ["--watch"]],
    [
      ["status", "-o", ""],
      ["wide", "yaml", "json", "name"],
    ],
    [["logs", "--component=m"], ["--component=mysql"]],
    [["logs", "shop", "--instance", "shop-1"], ["shop-1"]],
    [
      ["status", "--context", ""],
      ["test", "live"],
    ],
    [["explain", "innodb_buffer_pool_s"], ["innodb_buffer_pool_size"]],
    [["completion", "z"], ["zsh"]],
    [["help", "vers"], ["version"]],
    [["sql", "shop", "--", "-e", ""], []],
    [["nonsense", ""], []],
  ])("for %j offers %j", async (line, words) => expect(await getCandidates(...line)).toEqual(words));

  test("offers nothing if the lookup is denied", async () => {
    cli.api.isAllowed = () => false;
    expect(await getCandidates("status", "")).toEqual([]);
  });
});

test("__complete is hidden from the help and from completion", async () => {
  expect((await cli.runCommand("help")).out).not.toContain("__complete");
  expect(await getCandidates("__")).toEqual([]);
});

test.each(COMPLETION_SHELLS)("completion prints the script for %s", async (shell) => {
  expect((await cli.runCommand("completion", shell)).out).toBe(COMPLETION_SCRIPTS[shell]);
});

test("the bash script passes the command line to the plugin and reads its candidates", () => {
  const words = `kubectl-porpoise() { printf '%s\\n' "$*" $'status\\tShow' :4; }`;
  const typed = "COMP_WORDS=(kubectl-porpoise status --output = js); COMP_CWORD=4; _kubectl_porpoise";
  const shown = 'printf "%s|" "${COMPREPLY[@]}"';
  const { stdout, stderr } = spawnSync(
    "bash",
    ["-c", `${words}\n${COMPLETION_SCRIPTS.bash}\n${typed}\n${shown}`],
    { encoding: "utf8" },
  );
  expect([stderr, stdout]).toEqual(["", "__complete -- status --output js|status|"]);
});
