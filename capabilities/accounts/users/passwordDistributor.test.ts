/** The passwords of MySQLUsers must reach every member's agent and appear nowhere else. */
import { beforeEach, expect, test } from "vitest";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { SAMPLE_PRIMARY_AGENT, AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";

const REPLICA = { ip: "10.0.0.2", host: "shop-1-0.shop-instances.retail.svc" };

let w: AccountsTestHarness;
beforeEach(() => {
  w = new AccountsTestHarness();
  const members = [SAMPLE_PRIMARY_AGENT.address, REPLICA];
  w.controller.places.update("retail/shop", {
    leader: SAMPLE_PRIMARY_AGENT,
    members,
    authority: "CA",
    host: "shop",
    port: 3306,
  });
});

const replicaPasswords = (): [string, string][] => Object.entries(w.agents.passwords.get(REPLICA.host) ?? {});

test("sends passwords, keyed by hash, to all agents before the account is created", async () => {
  w.applyUser("api");
  const { putAccounts } = w.agents;
  w.agents.putAccounts = (address, credentials, wanted) => {
    expect(replicaPasswords()).toHaveLength(1);
    return putAccounts.call(w.agents, address, credentials, wanted);
  };
  await w.reconcile();
  const [[hash = "", password = ""] = []] = replicaPasswords();
  expect([password, matchesPasswordHash(hash, password)]).toEqual([
    w.readSecret("api-mysql")["password"],
    true,
  ]);
  expect(w.agents.passwords.get(SAMPLE_PRIMARY_AGENT.address.host)).toEqual({ [hash]: password });
  expect(JSON.stringify(w.find("MySQLUser retail/api"))).not.toContain(password);
});

test("sends each password once, and all of them again after an agent restarts", async () => {
  w.applyUser("api");
  w.applyUser("other");
  await w.reconcile();
  expect(replicaPasswords()).toHaveLength(2);
  w.agents.passwords.clear();
  await w.reconcile();
  expect(replicaPasswords()).toEqual([]);
  w.agents.since = "another";
  await w.reconcile();
  expect(replicaPasswords()).toHaveLength(2);
});

test("does not send the password of an account that requires TLS", async () => {
  w.applyUser("api", { require: "ssl" });
  await w.reconcile();
  expect(replicaPasswords()).toEqual([]);
});

test("an unresponsive agent does not block account creation", async () => {
  w.agents.putPasswords = () => Promise.reject(new Error("no answer in time"));
  w.applyUser("api");
  await w.reconcile();
  expect(w.describeStatus("MySQLUser retail/api")).toContain("Ready");
});
