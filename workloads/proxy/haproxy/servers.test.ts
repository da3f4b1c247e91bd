import { expect, test } from "vitest";
import type { BackendAddress } from "../../../api/wire/route";
import { planHaproxyCommands, parseHaproxyServers, type HaproxyServer } from "./servers";

const buildAddress = (instance: string, ip = `10.0.0.${instance.at(-1)}`): BackendAddress => ({
  instance,
  ip,
});
const config = { mysqlPort: 3306, check: "check port 8080" };
const planCommands = (
  observed: readonly HaproxyServer[],
  write: readonly BackendAddress[],
  read: readonly BackendAddress[] = [],
) => planHaproxyCommands({ observed, desired: { write, read }, config });
const server = (path: string, state: HaproxyServer["state"], ip?: string): HaproxyServer => {
  const [group, name = ""] = path.split("/");
  return { backend: group as HaproxyServer["backend"], name, state, ip: buildAddress(name, ip).ip };
};

test("adds all servers to a freshly started HAProxy", () => {
  expect(planCommands([], [buildAddress("s-0")], [buildAddress("s-1", "fd00::1")])).toEqual([
    "add server write/s-0 ipv4@10.0.0.0:3306 maxconn 1000000",
    "set server write/s-0 state ready",
    "add server read/s-1 ipv6@fd00::1:3306 check port 8080",
    "enable health read/s-1",
    "set server read/s-1 state ready",
  ]);
});

test("disables the write server without closing its sessions while there is no primary", () => {
  expect(planCommands([server("write/s-0", "ready")], [])).toEqual(["set server write/s-0 state maint"]);
});

test("closes sessions to the former primary before enabling the new one", () => {
  const found = [server("write/s-0", "ready"), server("write/s-1", "maint")];
  expect(planCommands(found, [buildAddress("s-1")])).toEqual([
    "set server write/s-0 state maint",
    "shutdown sessions server write/s-0",
    "set server write/s-1 state ready",
  ]);
});

test("updates the address of a recreated pod", () => {
  expect(planCommands([server("write/s-0", "ready", "10.0.0.9")], [buildAddress("s-0")])).toEqual([
    "shutdown sessions server write/s-0",
    "set server write/s-0 addr 10.0.0.0",
    "set server write/s-0 state ready",
  ]);
});

test("drains a lagging replica without closing its sessions", () => {
  expect(planCommands([server("read/s-1", "ready")], [])).toEqual(["set server read/s-1 state drain"]);
});

test("sends no commands when HAProxy is already in the desired state", () => {
  expect(
    planCommands([server("write/s-0", "ready"), server("read/s-1", "drain")], [buildAddress("s-0")]),
  ).toEqual([]);
});

test("parses the output of show servers state", () => {
  const text = [
    "1",
    "# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_uweight",
    "4 write 1 waiting 127.0.0.1 2 0 1",
    "4 write 2 s-0 10.0.0.1 2 0 1",
    "4 write 3 s-1 10.0.0.2 0 1 1",
    "5 read 2 s-1 10.0.0.2 2 8 1",
    "6 other 2 x 10.0.0.2 2 8 1",
    "",
  ].join("\n");
  expect(parseHaproxyServers(text)).toEqual([
    server("write/s-0", "ready", "10.0.0.1"),
    server("write/s-1", "maint", "10.0.0.2"),
    server("read/s-1", "drain", "10.0.0.2"),
  ]);
});
