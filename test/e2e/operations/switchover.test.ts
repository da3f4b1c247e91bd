/** Tests a switchover requested with a MySQLOperation. */
import { expect } from "vitest";
import { getPrimaryAndTerm } from "../../kit/faults/incident";
import { runExampleOperation } from "../support/operations";
import { clusterTest, runUnderWriteLoad, ensureHealthyCluster } from "../support/sharedCluster";
import { checkWriteGap } from "../support/writeGap";

clusterTest("a switchover operation changes the primary and records its requester and result", () =>
  runUnderWriteLoad({}, async (writers) => {
    const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
    const to = primary === "shop-0" ? "shop-1" : "shop-0";
    const at = Date.now();
    const { metadata, status } = await runExampleOperation("switchover", (text) =>
      text.replace("type: switchover", `type: switchover, switchover: { to: ${to} }`),
    );
    checkWriteGap("MySQLOperation switchover", writers, at);
    expect(status?.result).toMatch(
      new RegExp(`^Switched over from ${primary} to ${to} in term \\d+\\. Writes resumed \\d`),
    );
    expect(metadata.annotations?.["porpoise.dev/requested-by"]).toBeTruthy();
    expect(getPrimaryAndTerm(await ensureHealthyCluster()).primary).toBe(to);
  }),
);
