import { load } from "js-yaml";
import { expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { deriveLinkLogin, deriveLoginKey } from "../../../api/mysql/linkAccount";
import type { Secret } from "../../../lib/kube/objects";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

test("link prints the link account's password instead of the members', if the account exists", async () => {
  const harness = new OperationTestHarness();
  await harness.createReadyCluster();
  const user = new CliTestHarness(undefined, undefined, harness.kube);
  const print = async (...flags: string[]) =>
    (load((await user.runCommand("link", "shop", ...flags)).out) as Secret).data;
  const password = harness.kube.find<Secret>("Secret retail/shop-system")?.data?.["repl-password"] ?? "";
  const printed = (await print()) ?? {};
  expect(printed).toMatchObject({
    "link-password": btoa(deriveLinkLogin(atob(password)).password),
    "login-key": btoa(deriveLoginKey(atob(password))!),
  });
  expect(Object.values(printed)).not.toContain(password);
  expect(await print("--restricted")).toEqual(printed);

  const withEarlierAgents: MySQLCluster = { ...harness.cluster(), status: { term: 1 } };
  harness.kube.put(withEarlierAgents);
  expect((await user.runCommand("link", "shop")).err).toContain("shop has no link account yet");
});
