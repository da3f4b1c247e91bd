import { expect, test } from "vitest";
import type { MySQLUser } from "../../api/kinds/mysqluser";
import { validateUser } from "./admission";

test.each([
  { type: "haproxy", hosts: ["10.1.%"], warnings: 1 },
  { type: "haproxy", hosts: ["10.1.%", "%"], warnings: 0 },
  { type: "none", hosts: ["10.1.%"], warnings: 0 },
])("hosts $hosts with proxy type $type cause $warnings warnings", ({ type, hosts, warnings }) => {
  const user = { metadata: { name: "api", namespace: "retail" }, spec: { cluster: "shop", hosts } };
  const cluster = { metadata: { name: "shop", namespace: "retail" }, spec: { proxy: { type } } };
  const problems = validateUser(user as unknown as MySQLUser, cluster, []);
  expect(problems.filter(({ path }) => path[1] === "hosts")).toHaveLength(warnings);
});
