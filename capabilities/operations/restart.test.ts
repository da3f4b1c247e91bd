/** Tests the restart operation and its rolling restart through full reconciliations. */
import { beforeEach, describe, expect, test } from "vitest";
import { decideRollout } from "../rollout/decide";
import { member, sample } from "../../testkit/controller/fakes";
import { PlayedOperations } from "../../testkit/controller/playedOperations";
import type { ObservedInstance } from "../cluster/instance";
import { membersFrom } from "../cluster/members/members";

let w: PlayedOperations;

beforeEach(async () => {
  w = new PlayedOperations();
  await w.ready();
  w.kube.calls.length = 0;
});

const gone = () => w.deleted("Pod").map((call) => call.replace("delete Pod retail/", ""));

/** Reconciles once and re-creates any deleted pod. */
async function next(): Promise<void> {
  await w.run();
  w.kubernetes();
}

test("restarts the replicas one at a time, switches over, and then restarts the former primary", async () => {
  w.ask("act", { type: "restart" });
  await next();
  expect(gone()).toEqual(["shop-2-0"]);
  expect(w.status("act").before).toMatchObject({ primary: "shop-0" });
  await next();
  expect(gone()).toEqual(["shop-2-0", "shop-1-0"]);
  expect(w.status("act").progress).toBe("1/4");
  await next();
  expect(w.agents.asked).toEqual(["transfer shop-0"]);
  expect(gone()).toHaveLength(2);
  w.lead("shop-1", 2);
  await next();
  expect(gone()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
  await next();
  expect(w.steps("act")).toEqual([
    "restart shop-2 Succeeded",
    "restart shop-1 Succeeded",
    "switchover Succeeded",
    "restart shop-0 Succeeded",
  ]);
  expect(w.status("act")).toMatchObject({ phase: "Succeeded", result: "Restarted shop-2, shop-1, shop-0." });
  expect(w.events("Restarted")).toHaveLength(3);
  expect(w.events("Restarted")[0]).toBe("Restarting shop-2: requested by MySQLOperation act.");
  await next();
  expect(gone()).toHaveLength(3);
  expect(w.cluster().status?.phase).toBe("Ready");
});

test("a restart resumes after a controller restart and restarts no pod twice", async () => {
  w.ask("act", { type: "restart" });
  await next();
  w.startAnew();
  await w.sweep();
  await next();
  w.startAnew();
  await w.sweep();
  await next();
  expect(gone()).toEqual(["shop-2-0", "shop-1-0"]);
});

test("restarts only the named instances and reports what it is waiting for", async () => {
  w.ask("act", { type: "restart", restart: { instances: ["shop-1"] } });
  await w.run();
  expect(gone()).toEqual(["shop-1-0"]);
  await w.run();
  expect(w.waits("act")).toBe("Waiting for shop-1 to become ready (pod does not exist yet).");
  w.kubernetes();
  await w.run();
  expect(w.status("act")).toMatchObject({ phase: "Succeeded", progress: "1/1" });
  expect(gone()).toHaveLength(1);
});

test("a pod that another client replaced counts as restarted", async () => {
  w.ask("act", { type: "restart", restart: { instances: ["shop-2", "shop-1"] } });
  await w.run();
  w.kube.objects.delete("Pod retail/shop-1-0");
  w.nowMs += 1_000;
  w.kubernetes();
  await w.run();
  expect(gone()).toEqual(["shop-2-0"]);
  expect(w.status("act").phase).toBe("Succeeded");
});

test("a cancelled restart skips the remaining instances", async () => {
  w.ask("act", { type: "restart" });
  await next();
  w.cancel("act");
  await next();
  await next();
  expect(gone()).toEqual(["shop-2-0"]);
  expect(w.status("act")).toMatchObject({
    phase: "Cancelled",
    result: "Cancelled after restarting 1 of 3 instances.",
  });
});

test("a restart that times out reports what it was waiting for and restarts nothing more", async () => {
  w.ask("act", { type: "restart", timeout: "10m" });
  await w.run();
  w.nowMs += 600_000;
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Failed",
    result: "Timed out after 10m while waiting for shop-2 to become ready (pod does not exist yet).",
  });
  expect(w.steps("act")).toContain("restart shop-2 Failed");
  w.kubernetes();
  await w.run();
  expect(gone()).toEqual(["shop-2-0"]);
});

test("a restart operation also runs when update.strategy is onDelete", async () => {
  w.change({ update: { strategy: "onDelete" } });
  w.serve(["shop-0", "shop-1", "shop-2"]);
  w.ask("act", { type: "restart", restart: { instances: ["shop-2"] } });
  await next();
  expect(gone()).toEqual(["shop-2-0"]);
});

describe("a requested restart in a degraded cluster", () => {
  const voters = ["shop-0.1", "shop-1.1", "shop-2.1"];
  const configuration = { term: 1, version: 1, voters, witnesses: [], k: 1 };
  const quorum = { voters: 3, needed: 2, alive: 3 };
  const primary = member("shop-0", { role: "primary", configuration, quorum });
  const one = (
    name: string,
    { ready = true, force }: { ready?: boolean; force?: boolean } = {},
  ): ObservedInstance => ({
    name,
    wanted: true,
    kind: "voter",
    group: "",
    target: {
      revision: "r",
      settled: true,
      ...(force !== undefined && { restart: { why: "asked", force } }),
    },
    pod: { uid: `u-${name}`, terminating: false, revision: "r" },
    member: name === "shop-0" ? primary : member(name, { ready }),
  });
  const decide = (...wanted: ObservedInstance[]) =>
    decideRollout({ members: membersFrom(sample(), wanted), strategy: "rolling" });

  test("proceeds if the target is the instance that is not ready", () => {
    const step = decide(one("shop-0"), one("shop-1"), one("shop-2", { ready: false, force: false }));
    expect(step).toMatchObject({ do: "restart", instance: { name: "shop-2" } });
  });

  test("waits while the target is needed for quorum", () => {
    const short = member("shop-0", {
      role: "primary",
      configuration,
      quorum: { voters: 3, needed: 2, alive: 2 },
    });
    const ill = one("shop-2", { ready: false, force: false });
    const wanted = [{ ...one("shop-0"), member: short }, { ...one("shop-1"), member: undefined }, ill];
    const step = decideRollout({ members: membersFrom(sample(), wanted), strategy: "rolling" });
    expect(step.do).toBe("wait");
  });

  test("waits for another unready instance, unless it is forced and quorum is kept", () => {
    const ill = one("shop-2", { ready: false });
    expect(decide(one("shop-0"), one("shop-1", { force: false }), ill).do).toBe("wait");
    const forced = decide(one("shop-0"), one("shop-1", { force: true }), ill);
    expect(forced).toMatchObject({ do: "restart", instance: { name: "shop-1" } });
  });
});
