/** The official MySQL image has no locale, so its client would default to latin1. */
import { expect } from "vitest";
import { POD_PATHS } from "../../../api/wire/paths";
import { kubectl } from "../../../sandbox/kube";
import { E2E_NAMESPACE, clusterTest, ensureHealthyCluster } from "../support/sharedCluster";

clusterTest("a plain mysql client in the pod uses utf8mb4", async () => {
  await ensureHealthyCluster();
  const password = `export MYSQL_PWD=$(cat ${POD_PATHS.secrets}/root/password)`;
  const exec = ["-n", E2E_NAMESPACE, "exec", "-i", "shop-0-0", "-c", "mysql", "--", "sh", "-c"];
  const input = "SELECT @@character_set_client, HEX(CONVERT('é😀' USING utf8mb4))";
  // The second form stands for an image that lacks the C.UTF-8 locale.
  for (const client of ["mysql", "LANG=C mysql"]) {
    const output = await kubectl([...exec, `${password}; ${client} -u root -N`], { input });
    expect(output, client).toBe("utf8mb4\tC3A9F09F9880\n");
  }
});
