/** The passwords of MySQLUsers must reach every member's agent and appear nowhere else. */
import { beforeEach, expect, test } from "vitest";
import { isHashOf } from "../../api/mysql/passwordHash";
import { LEADER, PlayedAccounts } from "../../testkit/controller/playedAccounts";

const REPLICA = { ip: "10.0.0.2", host: "shop-1-0.shop-instances.retail.svc" };

let w: PlayedAccounts;
beforeEach(() => {
  w = new PlayedAccounts();
  const members = [LEADER.address, REPLICA];
  w.controller.places.note("retail/shop", {
    leader: LEADER,
    members,
    authority: "CA",
    host: "shop",
    port: 3306,
  });
});

const told = (): [string, string][] => Object.entries(w.agents.passwords.get(REPLICA.host) ?? {});

test("sends passwords, keyed by hash, to all agents before the account is created", async () => {
  w.user("api");
  const { putAccounts } = w.agents;
  w.agents.putAccounts = (address, credentials, wanted) => {
    expect(told()).toHaveLength(1);
    return putAccounts.call(w.agents, address, credentials, wanted);
  };
  await w.look();
  const [[hash = "", password = ""] = []] = told();
  expect([password, isHashOf(hash, password)]).toEqual([w.secret("api-mysql")["password"], true]);
  expect(w.agents.passwords.get(LEADER.address.host)).toEqual({ [hash]: password });
  expect(JSON.stringify(w.find("MySQLUser retail/api"))).not.toContain(password);
});

test("sends each password once, and all of them again after an agent restarts", async () => {
  w.user("api");
  w.user("other");
  await w.look();
  expect(told()).toHaveLength(2);
  w.agents.passwords.clear();
  await w.look();
  expect(told()).toEqual([]);
  w.agents.since = "another";
  await w.look();
  expect(told()).toHaveLength(2);
});

test("does not send the password of an account that requires TLS", async () => {
  w.user("api", { require: "ssl" });
  await w.look();
  expect(told()).toEqual([]);
});

test("an unresponsive agent does not block account creation", async () => {
  w.agents.putPasswords = () => Promise.reject(new Error("no answer in time"));
  w.user("api");
  await w.look();
  expect(w.said("MySQLUser retail/api")).toContain("Ready");
});
