import { expect, test } from "vitest";
import { turnOf, type Peer } from "./turn";

const NOW = Date.parse("2026-11-21T12:00:00Z");
type State = "old" | "well" | "busy" | "ill" | "away";

/** Builds the clusters a, b, c and so on, each with the new or the previous image. */
const peersOf = (states: readonly State[]): Peer[] =>
  states.map((state, at) => ({
    key: `retail/${String.fromCharCode(97 + at)}`,
    taken: {
      source: "catalog mysql 9.7",
      image: ["old", "away"].includes(state) ? "mysql:9.7.4" : "mysql:9.7.5",
      at: state === "ill" ? "2026-11-21T11:00:00Z" : "2026-11-21T11:59:00Z",
    },
    isWell: state !== "busy" && state !== "ill",
    isAway: state === "away",
  }));

const begin = (...states: State[]): string[] => {
  const peers = peersOf(states);
  const may = ({ key, taken }: Peer) =>
    taken.image === "mysql:9.7.4" && turnOf(key, "mysql:9.7.5", { peers, now: NOW }) === undefined;
  return peers.filter((peer) => !peer.isAway && may(peer)).map(({ key }) => key.replace("retail/", ""));
};

test.each<[string, State[], string[]]>([
  ["one begins", ["old", "old", "old"], ["a"]],
  ["the others wait for it", ["busy", "old", "old"], []],
  ["then the next", ["well", "old", "old", "old"], ["b"]],
  ["then as many at once as are well", ["well", "well", "old", "old", "old"], ["c", "d"]],
  ["those under way count", ["well", "well", "busy", "old", "old"], ["d"]],
  ["one that does not get well ends it for all", ["well", "well", "well", "ill", "old"], []],
  ["a stopped one holds nobody up", ["away", "old", "old"], ["b"]],
])("%s", (_, states, who) => expect(begin(...states)).toEqual(who));

test("a waiting cluster names the cluster that blocks it, with the start time if that is overdue", () => {
  const waits = (...states: State[]) =>
    turnOf("retail/c", "mysql:9.7.5", { peers: peersOf(states), now: NOW });
  expect(waits("busy", "old", "old")).toBe("its turn: retail/a takes mysql:9.7.5 first");
  expect(waits("ill", "old", "old")).toBe(
    "retail/a to get well with mysql:9.7.5, which it took at 2026-11-21T11:00:00Z",
  );
});
