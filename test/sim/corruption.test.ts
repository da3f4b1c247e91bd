/** A member with corrupt data is elected and cloned only as a last resort (protocol.md, Corrupt members). */
import { expect, test } from "vitest";
import { hasLeaderOtherThan, requireWritableLeader } from "./healthyCluster";
import type { SimulatedMember } from "./member";
import { healAndSettleSimulation } from "./scenarios";
import { simulateDefaultCluster } from "./scenarios.availability";
import type { ClusterSimulation } from "./simulation";

const SEEDS = Array.from({ length: Number(process.env.SEEDS ?? 3) }, (_, index) => index + 1);
const LIMIT_MS = 10_000;

/** Without writes, the members have the same transactions, so each of them could win. */
function stopWrites(sim: ClusterSimulation): void {
  sim.clients.isPaused = true;
  sim.run(500);
}

function waitForSuccessor(sim: ClusterSimulation, leader: SimulatedMember): SimulatedMember {
  sim.runUntil("another member opens", LIMIT_MS, hasLeaderOtherThan(sim, leader));
  sim.clients.isPaused = false;
  return requireWritableLeader(sim);
}

const loseNode = (sim: ClusterSimulation, { name }: SimulatedMember): void =>
  sim.memberNames.forEach((other) => sim.network.cutOff([name, other]));

test.each<[string, (sim: ClusterSimulation, leader: SimulatedMember) => void]>([
  ["node is lost", loseNode],
  ["mysqld crashes", (_, leader) => leader.killMysqld("scenario")],
  ["pod terminates", (_, leader) => leader.shutdown(3_000)],
])("the only intact replica succeeds a primary whose %s, with the votes of the corrupt ones", (_, fail) => {
  for (const seed of SEEDS) {
    const { sim, leader, followers } = simulateDefaultCluster({ seed, members: seed % 2 === 0 ? 5 : 3 });
    const intact = followers.at(-1);
    for (const member of followers.slice(0, -1)) member.setCorrupt(true);
    stopWrites(sim);
    fail(sim, leader);
    expect(waitForSuccessor(sim, leader).name, `with seed ${seed}`).toBe(intact?.name);
    healAndSettleSimulation(sim);
  }
});

test("a corrupt replica waits for an intact one whose timeout late heartbeats have lengthened", () => {
  for (const seed of SEEDS) {
    const { sim, leader, f1: corrupt, f2: intact } = simulateDefaultCluster({ seed });
    corrupt.setCorrupt(true);
    const { votePromiseMs } = intact.durable;
    for (let gap = 0; gap < 3; gap++) {
      intact.freeze(1.2 * votePromiseMs);
      sim.run(3 * votePromiseMs);
    }
    expect(intact.durable.votePromiseMs).toBe(4 * votePromiseMs);
    stopWrites(sim);
    loseNode(sim, leader);
    expect(waitForSuccessor(sim, leader).name, `with seed ${seed}`).toBe(intact.name);
  }
});

test("a corrupt replica that alone has the last acknowledged commits is elected", () => {
  for (const seed of SEEDS) {
    const { sim, leader, f1: corrupt, f2: intact } = simulateDefaultCluster({ seed });
    corrupt.setCorrupt(true);
    sim.network.cutOff([leader.name, intact.name]);
    const { okWrites } = sim.clients;
    sim.runUntil("only the corrupt replica acknowledges", 1_000, () => sim.clients.okWrites >= okWrites + 3);
    loseNode(sim, leader);
    expect(waitForSuccessor(sim, leader).name).toBe(corrupt.name);
    healAndSettleSimulation(sim);
  }
});

test("a cluster whose members are all corrupt elects a primary and keeps it", () => {
  for (const seed of SEEDS) {
    const { sim, leader } = simulateDefaultCluster({ seed });
    for (const member of sim.members) member.setCorrupt(true);
    loseNode(sim, leader);
    const successor = waitForSuccessor(sim, leader);
    const { term } = successor.durable;
    sim.network.heal();
    sim.run(5_000);
    expect(sim.writableLeader()?.durable).toMatchObject({ memberId: successor.memberId, term });
    healAndSettleSimulation(sim);
  }
});

test.each([
  ["the intact primary rather than a corrupt replica", "f1"],
  ["the intact replica rather than a corrupt primary", "leader"],
] as const)("a member clones %s", (_, corrupt) => {
  const cluster = simulateDefaultCluster({});
  const { sim, f2: recipient } = cluster;
  cluster[corrupt].setCorrupt(true);
  recipient.setCorrupt(true);
  sim.run(500);
  recipient.post({ type: "rebuild" });
  sim.runUntil("the clone", LIMIT_MS, () => sim.events.some(({ event }) => event.type === "Cloned"));
  expect(recipient.mysqld.volume.corrupt).toBe(false);
  healAndSettleSimulation(sim);
});
