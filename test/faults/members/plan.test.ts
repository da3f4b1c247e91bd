import { expect, test } from "vitest";
import {
  CLUSTER_FAULTS,
  FAULTS_REQUIRING_MYSQLD,
  FAULTS_REQUIRING_PEERS,
  EXPLICIT_ONLY_FAULTS,
  TOLERATED_FOLLOWER_FAULTS,
} from "./faults";
import { BACKGROUND_LOADS } from "./loads";
import { faultAppliesToMember, planFaultIncidents } from "./plan";
import { buildCiFaultCampaign, readFaultCampaign } from "./campaign";

test("fault plans are determined by the seed, and a shorter plan is a prefix of a longer one", () => {
  const once = planFaultIncidents({ seed: 7, incidentCount: 30, members: 3 });
  expect(planFaultIncidents({ seed: 7, incidentCount: 30, members: 3 })).toEqual(once);
  expect(planFaultIncidents({ seed: 8, incidentCount: 30, members: 3 })).not.toEqual(once);
  expect(planFaultIncidents({ seed: 7, incidentCount: 60, members: 3 }).slice(0, 30)).toEqual(once);
});

test("no incident destroys two of three volumes", () => {
  const plans = planFaultIncidents({ seed: 126_196, incidentCount: 2_000, members: 3 });
  const afterLoss = plans.filter(({ first }) => first.fault === "volume-lost");
  expect(afterLoss.map(({ second }) => second?.fault)).not.toContain("volume-lost");
});

test("1,000 incidents cover every fault, load, trigger and role", () => {
  const all = planFaultIncidents({ seed: 1, incidentCount: 1_000, members: 5, stallsEvery: 3 });
  const faults = all.flatMap(({ first, second }) => (second ? [first, second] : [first]));
  const drawn = (Object.keys(CLUSTER_FAULTS) as (keyof typeof CLUSTER_FAULTS)[]).filter(
    (name) => !EXPLICIT_ONLY_FAULTS.has(name),
  );
  expect(new Set(faults.map(({ fault }) => fault))).toEqual(
    new Set([...drawn, "external-acknowledger", "all-isolated", "mysql-port-blocked"]),
  );
  expect(new Set(all.map(({ load }) => load))).toEqual(new Set(Object.keys(BACKGROUND_LOADS)));
  expect(new Set(faults.map(({ targetRole }) => targetRole))).toEqual(new Set(["leader", "follower"]));
  const triggers = all.flatMap(({ second }) => second?.trigger ?? []);
  expect(new Set(triggers)).toEqual(new Set(["at once", "election", "drain", "rewind", "clone"]));
});

const listIncidents = (env: Record<string, string>) =>
  readFaultCampaign(env).runs.flatMap(({ incidents }) => incidents);

test.each(["1", "7", "123456"])(
  "sixty incidents of seed %s include every kind of stall, with and without a second fault",
  (SEED) => {
    const stalls = listIncidents({ N: "60", SEED }).filter(({ number }) => number % 3 === 0 && number < 60);
    const kinds = [
      "pod-frozen none",
      "all-isolated none",
      "deaf none",
      "mute none",
      "mysql-port-blocked none",
      "mysqld-sigkill one-replica-lags",
      "mysqld-sigkill all-replicas-lag",
      "node-lost one-replica-lags",
      "node-lost all-replicas-lag",
    ];
    for (const hasSecond of [false, true]) {
      const selected = stalls.filter(({ second }) => (second !== undefined) === hasSecond);
      expect(new Set(selected.map(({ first, load }) => `${first.fault} ${load}`))).toEqual(new Set(kinds));
    }
    expect(stalls.filter(({ first }) => first.targetRole !== "leader")).toEqual([]);
  },
);

test("stalls leave the other incidents of a seed unchanged", () => {
  const listOthers = (STALLS_EVERY: string) =>
    listIncidents({ N: "60", SEED: "7", STALLS_EVERY }).filter(({ number }) => number % 3 !== 0);
  expect(listOthers("3")).toEqual(listOthers("0"));
});

test("the first fault of an incident causes the trigger of the second", () => {
  const waiting = planFaultIncidents({ seed: 1, incidentCount: 500, members: 3 }).flatMap(
    ({ first, second }) =>
      second === undefined ? [] : [`${second.trigger} after ${first.fault}@${first.targetRole}`],
  );
  expect(waiting).toContain("clone after volume-lost@follower");
  expect(waiting).toContain("rewind after mysqld-sigkill@leader");
  expect(waiting.filter((each) => /^rewind/.test(each) && !/@leader$/.test(each))).toEqual([]);
});

test("the CI plan injects each fault once into one cluster, and keeps leader faults until a failover", () => {
  const { runs } = buildCiFaultCampaign();
  expect(runs.map(({ shape }) => shape)).toEqual([{ members: 3, witness: false }]);
  const faults = runs.flatMap(({ incidents }) => incidents.map(({ first }) => first));
  expect(new Set(faults.map(({ fault }) => fault)).size).toBe(faults.length);
  const deposing = faults.filter(({ forcesFailover }) => forcesFailover);
  expect(deposing).toEqual(
    faults.filter(({ fault, targetRole }) => targetRole === "leader" && TOLERATED_FOLLOWER_FAULTS.has(fault)),
  );
  expect(deposing.length).toBeGreaterThan(0);
});

test("a single-member cluster gets no fault that requires peers", () => {
  const faults = planFaultIncidents({ seed: 1, incidentCount: 500, members: 1 }).flatMap(
    ({ first, second }) => [first, second ?? first],
  );
  expect(faults.filter(({ fault }) => FAULTS_REQUIRING_PEERS.has(fault))).toEqual([]);
});

test("faults that require mysqld do not apply to a witness", () => {
  for (const fault of FAULTS_REQUIRING_MYSQLD) {
    expect(faultAppliesToMember(fault, { witness: true })).toBe(false);
    expect(faultAppliesToMember(fault, { witness: false })).toBe(true);
  }
  expect(faultAppliesToMember("pod-killed", { witness: true })).toBe(true);
});

test("divides a run among the requested cluster shapes, each with its own plan", () => {
  const { runs } = readFaultCampaign({ N: "130", SEED: "5", MEMBERS: "3,2+witness" });
  expect(runs.map(({ shape, incidents }) => [shape.members, shape.witness, incidents.length])).toEqual([
    [3, false, 44],
    [2, true, 43],
    [3, false, 43],
  ]);
  expect(runs[0]?.incidents.slice(0, 5)).not.toEqual(runs[2]?.incidents.slice(0, 5));
  const rest = readFaultCampaign({ N: "130", SEED: "5", MEMBERS: "3,2+witness", FROM: "50" }).runs;
  expect(rest.map(({ firstIncident, incidents }) => [firstIncident, incidents.length])).toEqual([
    [50, 38],
    [88, 43],
  ]);
  expect(rest[0]?.incidents[0]).toEqual(runs[1]?.incidents[5]);
});

test.each([
  [{ N: "x" }, /N is not a whole number/],
  [{ MEMBERS: "4" }, /MEMBERS must be one of 1, 2, 3, 5/],
  [{ FAULT: "rain" }, /FAULT must be one of mysqld-sigkill/],
])("rejects %j and names the invalid variable", (env, reason) => {
  expect(() => readFaultCampaign(env)).toThrow(reason);
});
