/** Tests the reconfigure, fence, unfence and verify operations. */
import { describe, expect } from "vitest";
import { readCluster } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { awaitSuccess, operationManifest, readOperation } from "../operations";
import { switchTo } from "../members";
import { NAMESPACE, SHOP, scenario, underWriters, WHOLE_MS, wholeShop } from "../shop";
import { noteGap } from "../silence";

async function ask(name: string, spec: object): Promise<void> {
  await kubectl(["-n", NAMESPACE, "delete", "mysqloperation", name, "--ignore-not-found"]);
  await applyManifests(operationManifest(name, spec));
}

async function carryOut(name: string, spec: object): Promise<string> {
  await ask(name, spec);
  return (await awaitSuccess(name, 2 * WHOLE_MS)).status?.result ?? "";
}

const config = async () => (await readCluster(SHOP))?.spec.config ?? {};
const setting = (options: object) => ({ type: "reconfigure", reconfigure: { config: options } });

describe("MySQLOperations under load", () => {
  scenario("reconfigure, fence, unfence and verify lose no acknowledged row", () =>
    underWriters({ writers: 8 }, async (writers) => {
      const first = leadershipOf(await wholeShop()).primary;
      const planned = Date.now();
      await switchTo(SHOP, first === "shop-0" ? "shop-1" : "shop-0");
      await wholeShop();
      noteGap("baseline switchover for operations", writers, planned);

      const former = await config();
      await ask("tune", setting({ innodb_ft_server_stopword_table: "app/none" }));
      const refused = await waitFor(
        "the operation to fail",
        { deadlineMs: WHOLE_MS, everyMs: 500 },
        async () => {
          const { phase = "", result = "" } = (await readOperation("tune")).status ?? {};
          return phase === "Failed" ? { value: result } : phase;
        },
      );
      expect(refused).toMatch(/rejected innodb_ft_server_stopword_table: .* Reverted /);
      expect(await config()).toEqual(former);

      const restarted = Date.now();
      const result = await carryOut("tune", setting({ innodb_ft_min_token_size: 2, wait_timeout: 3_600 }));
      expect(result).toContain("Applied with a rolling restart");
      await wholeShop();
      noteGap("reconfigure with a rolling restart", writers, restarted);

      const { primary } = leadershipOf(await wholeShop());
      const replica = ["shop-2", "shop-1"].find((name) => name !== primary) ?? "";
      const off = Date.now();
      await carryOut("off", { type: "fence", fence: { instances: [replica] } });
      const member = (await readCluster(SHOP))?.status?.members?.find(({ name }) => name === replica);
      expect(member?.phase).toMatch(/^fenced by .+ since /);
      await kubectl([
        "-n",
        NAMESPACE,
        "exec",
        `${replica}-0`,
        "-c",
        "mysql",
        "--",
        "ls",
        "/data/mysql/mysql.ibd",
      ]);
      await carryOut("on", { type: "unfence", unfence: { instances: [replica] } });
      await wholeShop();
      noteGap("fence and unfence a replica", writers, off);

      const compared = Date.now();
      expect(await carryOut("same", { type: "verify" })).toMatch(
        /^The data is identical on shop-\d, shop-\d, shop-\d: /,
      );
      noteGap("verify", writers, compared);
    }),
  );
});
