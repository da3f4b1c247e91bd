import { expect, test } from "vitest";
import { findImageUpdateBlocker, type ImageUpdatePeer } from "./updateOrder";

const NOW = Date.parse("2026-11-21T12:00:00Z");
type State = "old" | "well" | "busy" | "ill" | "away";

/** Builds the clusters a, b, c and so on, each with the new or the previous image. */
const buildPeers = (states: readonly State[]): ImageUpdatePeer[] =>
  states.map((state, at) => ({
    key: `retail/${String.fromCharCode(97 + at)}`,
    adoptedImage: {
      source: "catalog mysql 9.7",
      image: ["old", "away"].includes(state) ? "mysql:9.7.4" : "mysql:9.7.5",
      at: state === "ill" ? "2026-11-21T11:00:00Z" : "2026-11-21T11:59:00Z",
    },
    isHealthy: state !== "busy" && state !== "ill",
    isSkipped: state === "away",
  }));

const listEligibleClusters = (...states: State[]): string[] => {
  const peers = buildPeers(states);
  const may = ({ key, adoptedImage }: ImageUpdatePeer) =>
    adoptedImage.image === "mysql:9.7.4" &&
    findImageUpdateBlocker(key, "mysql:9.7.5", { peers, now: NOW }) === undefined;
  return peers.filter((peer) => !peer.isSkipped && may(peer)).map(({ key }) => key.replace("retail/", ""));
};

test.each<[string, State[], string[]]>([
  ["one cluster updates first", ["old", "old", "old"], ["a"]],
  ["the other clusters wait while the first is updating", ["busy", "old", "old"], []],
  ["the second cluster updates once the first is healthy", ["well", "old", "old", "old"], ["b"]],
  [
    "as many clusters update concurrently as are healthy on the new image",
    ["well", "well", "old", "old", "old"],
    ["c", "d"],
  ],
  ["updates in progress count towards the concurrency limit", ["well", "well", "busy", "old", "old"], ["d"]],
  ["a cluster that stays unhealthy halts all further updates", ["well", "well", "well", "ill", "old"], []],
  ["a stopped cluster does not delay the others", ["away", "old", "old"], ["b"]],
])("%s", (_, states, who) => expect(listEligibleClusters(...states)).toEqual(who));

test("a waiting cluster names the cluster that blocks it, with the start time if that is overdue", () => {
  const waits = (...states: State[]) =>
    findImageUpdateBlocker("retail/c", "mysql:9.7.5", { peers: buildPeers(states), now: NOW });
  expect(waits("busy", "old", "old")).toBe("cluster retail/a to be updated first");
  expect(waits("ill", "old", "old")).toBe(
    "cluster retail/a to become ready with mysql:9.7.5 (its update started at 2026-11-21T11:00:00Z)",
  );
});
