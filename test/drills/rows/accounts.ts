/** Accounts that fail, and password Secrets that are overwritten. */
import { expect } from "vitest";
import { canLogIn, declareAccount, waitForPassword } from "../accounts";
import { buildResource } from "../backups";
import type { Drill } from "../drill";

export const ACCOUNT_DRILLS: readonly Drill[] = [
  {
    name: "failed-account",
    instances: [1, 3],
    stages: [
      {
        async act(drill) {
          await declareAccount(drill);
          await waitForPassword(drill.namespace);
          await drill.kubectl("delete", "mysqluser", "orders");
          await drill.apply(buildResource("MySQLUser", { name: "renamed" }, { name: "orders" }));
        },
        expectedAlerts: ["PorpoiseAccountFailed"],
      },
    ],
    async recover(drill) {
      await drill.kubectl("patch", "mysqluser", "renamed", "--type=merge", '--patch={"spec":{"adopt":true}}');
      expect(await canLogIn(drill.cluster, await waitForPassword(drill.namespace, "renamed"))).toBe(true);
      await drill.kubectl("delete", "mysqluser/renamed", "mysqldatabase/orders");
    },
    isClusterReusable: true,
  },
  {
    name: "overwritten-passwords",
    instances: [1, 3],
    stages: [
      {
        async act(drill) {
          const password = "overwritten";
          const changes = {
            system: { password, "repl-password": password },
            root: { password },
            app: { password },
          };
          for (const [secret, stringData] of Object.entries(changes))
            await drill.kubectl("patch", "secret", `shop-${secret}`, "-p", JSON.stringify({ stringData }));
          // This pod starts with passwords that the others do not know yet. Deleting an only pod would be an outage.
          if (drill.instances > 1) await drill.kubectl("delete", "pod", "shop-2-0");
          await drill.waitUntil("the new password", () => canLogIn(drill.cluster, password, "app"));
          await drill.waitUntilHealthy();
          await drill.startWriter();
        },
        expectedAlerts: [],
      },
    ],
  },
];
