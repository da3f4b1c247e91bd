import { spawnSync } from "node:child_process";
import { beforeEach, describe, expect, test } from "vitest";
import { sample } from "../../../testkit/controller/fakes";
import { Person } from "../../../testkit/plugin/person";
import { SCRIPTS, SHELLS } from "../completion/scripts";

let person: Person;
beforeEach(() => {
  person = new Person();
  person.api.put(sample());
  person.api.put({ ...sample(), metadata: { name: "web", namespace: "sales" } });
});

/** Returns the completion candidates without their descriptions. */
async function offered(...line: readonly string[]): Promise<string[]> {
  const { out, err } = await person.types("__complete", "--", ...line);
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
  ])("for %j offers %j", async (line, words) => expect(await offered(...line)).toEqual(words));

  test("offers nothing if the lookup is denied", async () => {
    person.api.mayDo = () => false;
    expect(await offered("status", "")).toEqual([]);
  });
});

test("__complete is hidden from the help and from completion", async () => {
  expect((await person.types("help")).out).not.toContain("__complete");
  expect(await offered("__")).toEqual([]);
});

test.each(SHELLS)("completion prints the script for %s", async (shell) => {
  expect((await person.types("completion", shell)).out).toBe(SCRIPTS[shell]);
});

test("the bash script passes the command line to the plugin and reads its candidates", () => {
  const words = `kubectl-porpoise() { printf '%s\\n' "$*" $'status\\tShow' :4; }`;
  const typed = "COMP_WORDS=(kubectl-porpoise status --output = js); COMP_CWORD=4; _kubectl_porpoise";
  const shown = 'printf "%s|" "${COMPREPLY[@]}"';
  const { stdout, stderr } = spawnSync("bash", ["-c", `${words}\n${SCRIPTS.bash}\n${typed}\n${shown}`], {
    encoding: "utf8",
  });
  expect([stderr, stdout]).toEqual(["", "__complete -- status --output js|status|"]);
});
