/** The official MySQL image has no locale, so its client would default to latin1. */
import { expect } from "vitest";
import { POD_PATHS } from "../../api/wire/paths";
import { kubectl } from "../../sandbox/kube";
import { NAMESPACE, scenario, wholeShop } from "./shop";

scenario("a plain mysql client in the pod uses utf8mb4", async () => {
  await wholeShop();
  const client = `MYSQL_PWD=$(cat ${POD_PATHS.secrets}/root/password) mysql -u root -N`;
  const exec = ["-n", NAMESPACE, "exec", "-i", "shop-0-0", "-c", "mysql", "--", "sh", "-c", client];
  const input = "SELECT @@character_set_client, HEX(CONVERT('é😀' USING utf8mb4))";
  expect(await kubectl(exec, { input })).toBe("utf8mb4\tC3A9F09F9880\n");
});
