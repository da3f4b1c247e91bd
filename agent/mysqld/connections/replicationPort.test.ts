import { expect, test } from "vitest";
import { selectReplicationPort } from "./replicationPort";

test.each([
  ["the cluster does not need the administrative port", "max_connections = 10", 1, 3306],
  ["the cluster needs the administrative port", "admin_port = 33062", 1, 33062],
  ["the privilege has not been replicated yet", "admin_port = 33062", 0, 3306],
])("selects the port for other members if %s", (_, config, admitted, port) => {
  const row = { port: 3306, address: "10.0.0.1", entrance: 33062, admitted };
  expect(selectReplicationPort(row, config)).toBe(port);
});
