import { load } from "js-yaml";
import { expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { linkLogin } from "../../../api/mysql/linkAccount";
import type { Secret } from "../../../kube/objects";
import { PlayedOperations } from "../../../testkit/controller/playedOperations";
import { Person } from "../../../testkit/plugin/person";

test("link --restricted prints the link account's password instead of the members', if the account exists", async () => {
  const world = new PlayedOperations();
  await world.ready();
  const user = new Person(undefined, undefined, world.kube);
  const print = async (...flags: string[]) =>
    (load((await user.types("link", "shop", ...flags)).out) as Secret).data;
  const { password = "", ...others } = (await print()) ?? {};
  expect(password).toBe(world.kube.find<Secret>("Secret retail/shop-system")?.data?.["repl-password"]);
  expect(await print("--restricted")).toEqual({
    ...others,
    "link-password": btoa(linkLogin(atob(password)).password),
  });

  const withEarlierAgents: MySQLCluster = { ...world.cluster(), status: { term: 1 } };
  world.kube.put(withEarlierAgents);
  expect((await user.types("link", "shop", "--restricted")).err).toContain("shop has no link account yet");
});
