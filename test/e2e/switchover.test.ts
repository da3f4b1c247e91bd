/** Tests a switchover requested with a MySQLOperation. */
import { expect } from "vitest";
import { leadershipOf } from "../../testkit/faults/incident";
import { runOperation } from "./operations";
import { scenario, underWriters, wholeShop } from "./shop";
import { noteGap } from "./silence";

scenario("a switchover operation changes the primary and records its requester and result", () =>
  underWriters({}, async (writers) => {
    const { primary } = leadershipOf(await wholeShop());
    const to = primary === "shop-0" ? "shop-1" : "shop-0";
    const at = Date.now();
    const { metadata, status } = await runOperation("switchover", (text) =>
      text.replace("to: shop-0", `to: ${to}`),
    );
    noteGap("MySQLOperation switchover", writers, at);
    expect(status?.result).toMatch(
      new RegExp(`^Switched over from ${primary} to ${to} in term \\d+\\. Writes resumed \\d`),
    );
    expect(metadata.annotations?.["porpoise.dev/requested-by"]).toBeTruthy();
    expect(leadershipOf(await wholeShop()).primary).toBe(to);
  }),
);
