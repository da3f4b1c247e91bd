/** Tests the upgrade operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { VOTERS } from "../../testkit/controller/playedCluster";
import { PlayedOperations } from "../../testkit/controller/playedOperations";

let w: PlayedOperations;

beforeEach(async () => {
  w = new PlayedOperations();
  await w.ready({ image: "corp/mysql:9.7.4" });
});

const ask = (more: object = {}): void =>
  w.ask("up", { type: "upgrade", upgrade: { version: "9.7.5", image: "corp/mysql:9.7.5" }, ...more });
const spec = () => ({ version: w.cluster().spec.version, image: w.cluster().spec.image });
const restarted = () => w.deleted("Pod").map((call) => /shop-\d/.exec(call)?.[0]);

/** Runs the controller, Kubernetes and the agents in turn. A requested switchover always succeeds. */
async function go(runs: number, ill: (name: string) => Partial<MemberStatus> = () => ({})): Promise<void> {
  for (let run = 0; run < runs; run += 1) {
    await w.run();
    w.kubernetes();
    const leader = w.agents.asked.includes("transfer shop-0") ? "shop-1" : "shop-0";
    w.serve([leader, ...VOTERS.filter((name) => name !== leader)]);
    for (const name of VOTERS) {
      const member = w.agents.members.get(name)!;
      w.agents.members.set(name, { ...member, mysqlVersion: "9.7.5", ...ill(name) });
    }
  }
}

test("upgrade sets the version and image, restarts the former primary last, and succeeds when all instances run it", async () => {
  ask();
  await w.run();
  await w.run();
  expect(spec()).toEqual({ version: "9.7.5", image: "corp/mysql:9.7.5" });
  expect(w.status("up").before).toEqual({ version: "9.7", image: "corp/mysql:9.7.4" });
  w.change(w.cluster().spec);
  await go(12);
  expect(restarted()).toEqual(["shop-2", "shop-1", "shop-0"]);
  expect(w.status("up")).toMatchObject({
    phase: "Succeeded",
    result: "Every instance now runs MySQL 9.7.5 (previously 9.7).",
  });
});

test("upgrade rolls back when the first instance fails to start, and restarts only that instance again", async () => {
  ask();
  await w.run();
  await w.run();
  w.change(w.cluster().spec);
  const cause = "mysqld ended while starting: unknown variable";
  const ill = (name: string): Partial<MemberStatus> =>
    name === "shop-2" &&
    w.kube.find("Pod retail/shop-2-0")?.metadata.annotations?.["porpoise.dev/revision"] !== first
      ? { ready: false, mysqld: "down", cause }
      : {};
  const first = w.kube.find("Pod retail/shop-2-0")?.metadata.annotations?.["porpoise.dev/revision"];
  await go(4, ill);
  expect(w.status("up").phase).toBe("Running");
  w.nowMs += 60_000;
  await go(2, ill);
  expect(w.status("up")).toMatchObject({
    phase: "Failed",
    result: `shop-2 failed to start: ${cause}. Reverted spec.version to 9.7 and spec.image to corp/mysql:9.7.4.`,
  });
  expect(w.steps("up").at(-1)).toBe("put spec.version back Succeeded");
  expect(spec()).toEqual({ version: "9.7", image: "corp/mysql:9.7.4" });
  w.change(w.cluster().spec);
  await go(6, ill);
  expect(restarted()).toEqual(["shop-2", "shop-2"]);
  expect(w.cluster().status?.phase).toBe("Ready");
});

test("upgrade rolls back when it is cancelled before the primary is upgraded", async () => {
  ask();
  await w.run();
  await w.run();
  w.change(w.cluster().spec);
  await go(3);
  w.cancel("up");
  await w.run();
  expect(w.status("up").result).toBe(
    "Cancelled. Reverted spec.version to 9.7 and spec.image to corp/mysql:9.7.4.",
  );
  expect(spec().image).toBe("corp/mysql:9.7.4");
});

test.each([
  {
    name: "removed features that are in use",
    gone: [{ message: "accounts with x: a@%" }],
    phase: "Failed",
    says: /no longer supports .* x: a@%/,
  },
  { name: "a passed check", gone: [], phase: "Succeeded", says: /^The upgrade check passed: shop uses no/ },
  { name: "an old agent", gone: undefined, phase: "Failed", says: /update\.agent: now/ },
])("checkOnly leaves the spec unchanged and reports $name", async ({ gone, phase, says }) => {
  w.agents.gone = gone;
  w.kube.put({ ...w.cluster(), status: { ...w.cluster().status, version: "8.4.2" } } as never);
  for (const [name, member] of w.agents.members)
    w.agents.members.set(name, { ...member, mysqlVersion: "8.4.2" });
  w.ask("up", { type: "upgrade", upgrade: { version: "9.7", checkOnly: true } });
  await w.run();
  expect(w.status("up")).toMatchObject({ phase, result: expect.stringMatching(says) });
  expect(spec()).toEqual({ version: "9.7", image: "corp/mysql:9.7.4" });
});
