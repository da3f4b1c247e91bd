/** Tests the reconfigure, fence, unfence and verify operations. */
import { describe, expect } from "vitest";
import { readCluster } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { applyManifests } from "../../../../sandbox/kube";
import { waitForOperationSuccess, buildOperationManifest, readOperation } from "../../support/operations";
import { switchPrimaryTo } from "../../support/members";
import {
  kubectlInNamespace,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

async function submitOperation(name: string, spec: object): Promise<void> {
  await kubectlInNamespace("delete", "mysqloperation", name, "--ignore-not-found");
  await applyManifests(buildOperationManifest(name, spec));
}

async function executeOperation(name: string, spec: object): Promise<string> {
  await submitOperation(name, spec);
  return (await waitForOperationSuccess(name, 2 * HEALTHY_TIMEOUT_MS)).status?.result ?? "";
}

const config = async () => (await readCluster(SHOP_CLUSTER))?.spec.config ?? {};
const buildReconfigureSpec = (options: object) => ({ type: "reconfigure", reconfigure: { config: options } });

describe("MySQLOperations under load", () => {
  clusterTest("reconfigure, fence, unfence and verify lose no acknowledged row", () =>
    runUnderWriteLoad({ writers: 8 }, async (writers) => {
      const first = getPrimaryAndTerm(await ensureHealthyCluster()).primary;
      const planned = Date.now();
      await switchPrimaryTo(SHOP_CLUSTER, first === "shop-0" ? "shop-1" : "shop-0");
      await ensureHealthyCluster();
      checkWriteGap("baseline switchover for operations", writers, planned);

      const former = await config();
      await submitOperation("tune", buildReconfigureSpec({ innodb_ft_server_stopword_table: "app/none" }));
      const refused = await waitFor(
        "the operation to fail",
        { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
        async () => {
          const { phase = "", result = "" } = (await readOperation("tune")).status ?? {};
          return phase === "Failed" ? { value: result } : phase;
        },
      );
      expect(refused).toMatch(/rejected innodb_ft_server_stopword_table: .* Reverted /);
      expect(await config()).toEqual(former);

      const restarted = Date.now();
      const result = await executeOperation(
        "tune",
        buildReconfigureSpec({ innodb_ft_min_token_size: 2, wait_timeout: 3_600 }),
      );
      expect(result).toContain("Applied with a rolling restart");
      await ensureHealthyCluster();
      checkWriteGap("reconfigure with a rolling restart", writers, restarted);

      const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
      const replica = ["shop-2", "shop-1"].find((name) => name !== primary) ?? "";
      const fencedAt = Date.now();
      await executeOperation("off", { type: "fence", fence: { instances: [replica] } });
      const member = (await readCluster(SHOP_CLUSTER))?.status?.members?.find(({ name }) => name === replica);
      expect(member?.phase).toMatch(/^fenced by .+ since /);
      await kubectlInNamespace("exec", `${replica}-0`, "-c", "mysql", "--", "ls", "/data/mysql/mysql.ibd");
      await executeOperation("on", { type: "unfence", unfence: { instances: [replica] } });
      await ensureHealthyCluster();
      checkWriteGap("fence and unfence a replica", writers, fencedAt);

      const compared = Date.now();
      expect(await executeOperation("same", { type: "verify" })).toMatch(
        /^The data is identical on shop-\d, shop-\d, shop-\d: /,
      );
      checkWriteGap("verify", writers, compared);
    }),
  );
});
