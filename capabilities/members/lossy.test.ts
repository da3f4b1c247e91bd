import { expect, test } from "vitest";
import { instanceHost } from "../../api/kinds/names";
import { PlayedCluster } from "../../testkit/controller/playedCluster";

test.each([
  ["async", true, "LossyAsync", /^topology is async: .* lost when shop-0 is\. With topology: raft/],
  ["raft", true, "LossyAsync", /^Commits do not wait for replicas yet: /],
  ["raft", undefined, "AsExpected", /^3 of 3 voters answer/],
  ["async", undefined, "AsExpected", /^3 of 3 voters answer/],
] as const)(
  "reports the risk of data loss for topology %s when the primary reports lossy: %s",
  async (topology, lossy, reason, message) => {
    const played = new PlayedCluster();
    await played.ready({ topology, ...(topology === "async" && { failover: { wait: "5m" } }) });
    const leader = played.agents.members.get("shop-0")!;
    played.agents.members.set("shop-0", { ...leader, lossy });
    await played.run();
    const said = played.condition("FaultTolerant");
    expect(said.reason).toBe(reason);
    expect(said.message).toMatch(message);
    expect(played.cluster().status?.commits).toBe(lossy && "lossy: they wait for no replica");
    const told = played.agents.intents.get(instanceHost("shop", "shop-0", "retail"))?.at(-1)?.lossy;
    expect(told).toEqual(topology === "async" ? { waitMs: 300_000 } : undefined);
  },
);
