import { beforeEach, expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

const UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
const plan = (lastTerm: number, received: string) => ({
  token: `token-${received}`,
  clusterId: "new-id",
  term: 7,
  lastTerm,
  received: `${UUID}:1-${received}`,

  reachable: ["shop-1.b"],
  missing: ["shop-0.a", "shop-2.c"],
  mayBeLost: "Commits that only shop-0 holds.",
});

let cli: CliTestHarness;
let answers: Record<string, object | undefined>;
let requests: string[];

beforeEach(() => {
  cli = new CliTestHarness();
  requests = [];
  cli.api.put(buildSampleCluster());
  answers = { "shop-1-0": plan(6, "40"), "shop-2-0": plan(7, "30") };
  cli.onCapture = (program, input) => {
    requests.push(input);
    const pod = Object.keys(answers).find((name) => program.includes(name));
    const answer = pod === undefined ? undefined : answers[pod];
    if (!answer)
      return { code: 1, out: "", err: 'Error from server (NotFound): pods "shop-0-0" not found\n' };
    const isPlan = input.includes('"plan"');
    return { code: 0, out: JSON.stringify(isPlan ? answer : { clusterId: "new-id" }), err: "" };
  };
});

test("recover shows the possible data loss, then promotes the member with the highest term", async () => {
  cli.promptReplies = ["shop"];
  const available = { type: "Available", status: "True" };
  cli.onSleep = () =>
    cli.api.put({
      ...cli.api.find<MySQLCluster>("MySQLCluster retail/shop")!,
      status: { clusterId: "new-id", primary: "shop-2", conditions: [available] },
    } as never);
  const { out, code } = await cli.runCommand("recover", "shop");
  expect(out.split("\n")).toEqual([
    "Members of shop:",
    '  shop-0   unreachable: Error from server (NotFound): pods "shop-0-0" not found',
    `  shop-1   candidate: last term 6, GTID set ${UUID}:1-40`,
    `  shop-2   candidate: last term 7, GTID set ${UUID}:1-30`,
    "shop-2 would become the primary, and all other members would be cloned from it. Missing members: shop-0, shop-2.",
    "Possible data loss: Commits that only shop-0 holds.",
    "Recovered: shop-2 is the primary, and the other members are being cloned from it",
    "",
  ]);
  expect(requests.at(-1)).toBe('{"step":"execute","token":"token-30","acceptDataLoss":true}');
  expect(cli.executedCommands.flat().join(" ")).not.toContain("token-30");
  expect(code).toBe(0);
});

test("recover changes nothing in a dry run or without confirmation", async () => {
  expect((await cli.runCommand("recover", "shop", "--dry-run")).code).toBe(0);
  cli.promptReplies = ["y"];
  expect((await cli.runCommand("recover", "shop")).code).toBe(1);
  expect(requests.filter((input) => input.includes("execute"))).toEqual([]);
});

test("recover fails if the cluster still has quorum", async () => {
  const reason = "a majority answers (shop-1, shop-2): nothing is lost";
  answers = { "shop-1-0": { code: "HasQuorum", reason }, "shop-2-0": { code: "HasQuorum", reason } };
  const { out, err, code } = await cli.runCommand("recover", "shop", "--yes");
  expect(out).toContain(`shop-1   not a candidate: ${reason}`);
  expect(err).toContain("cluster shop has quorum and does not need recovery");
  expect(code).toBe(1);
});

test("recover waits for a previous primary whose mysqld is starting", async () => {
  answers["shop-0-0"] = { code: "MysqldStarting", reason: "starting" };
  cli.onSleep = () => void (answers["shop-0-0"] = plan(8, "50"));
  const { out } = await cli.runCommand("recover", "shop", "--dry-run");
  expect(out).toContain("shop-0 would become the primary");
});

test("recover retries a survivor that has not yet detected the loss of quorum", async () => {
  answers = { "shop-1-0": { code: "HasQuorum", reason: "it hears a leader" } };
  cli.onSleep = () => void (answers["shop-1-0"] = plan(7, "30"));
  const { out, err } = await cli.runCommand("recover", "shop", "--dry-run");
  expect(err).toContain("to detect the loss of quorum");
  expect(out).toContain("shop-1 would become the primary");
});

test.each([
  { code: "MysqldStarting", reason: "any wording", waits: true },
  { code: "HasQuorum", reason: "any wording", waits: true },
  { code: "NotPossible", reason: "nothing is lost", waits: false },
])(
  "recover follows the code $code instead of the text, and stops waiting",
  async ({ code, reason, waits }) => {
    answers = { "shop-2-0": { code, reason } };
    const { err } = await cli.runCommand("recover", "shop", "--dry-run");
    expect(err.includes("Waiting for")).toBe(waits);
    expect(err).toContain("cannot be recovered");
  },
);

test("recover does not wait for a starting member if the others have quorum", async () => {
  const healthy = { code: "HasQuorum", reason: "nothing is lost" };
  answers = {
    "shop-0-0": healthy,
    "shop-1-0": healthy,
    "shop-2-0": { code: "MysqldStarting", reason: "starting" },
  };
  const { err } = await cli.runCommand("recover", "shop", "--dry-run");
  expect(requests).toHaveLength(3);
  expect(err).toContain("Requesting recovery plans from shop-0, shop-1, shop-2");
});

test("recover contacts no agent while a certificate mismatch hides a running majority", async () => {
  const conditions = [{ type: "Available", status: "Unknown", reason: "CertificateMismatch" }];
  cli.api.put({ ...buildSampleCluster(), status: { conditions } } as never);
  const { err, code } = await cli.runCommand("recover", "shop", "--yes", "--no-wait");
  expect(requests).toEqual([]);
  expect(err).toContain("Restore Secret shop-ca");
  expect(code).toBe(1);
});

test("no recovery is needed while the primary serves, even if every replica is damaged", async () => {
  cli.api.put({ ...buildSampleCluster(), status: { primary: "shop-1" } } as never);
  const damaged = { code: "NotPossible", reason: "restore a backup" };
  answers = {
    "shop-0-0": damaged,
    "shop-1-0": { code: "HasQuorum", reason: "primary" },
    "shop-2-0": damaged,
  };
  const { out, err } = await cli.runCommand("recover", "shop", "--dry-run");
  expect(err).toContain("does not need recovery");
  expect(out).not.toContain("restore");
});
