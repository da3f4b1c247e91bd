/** The passwords of MySQLUsers must reach every member's agent and appear nowhere else. */
import { beforeEach, expect, test } from "vitest";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { SAMPLE_PRIMARY_AGENT, AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";

const REPLICA = { ip: "10.0.0.2", host: "shop-1-0.shop-instances.retail.svc" };

let harness: AccountsTestHarness;
beforeEach(() => {
  harness = new AccountsTestHarness();
  const members = [SAMPLE_PRIMARY_AGENT.address, REPLICA];
  harness.controller.clusterRegistry.update("retail/shop", {
    leader: SAMPLE_PRIMARY_AGENT,
    members,
    caBundle: "CA",
    host: "shop",
    port: 3306,
  });
});

const replicaPasswords = (): [string, string][] =>
  Object.entries(harness.agents.passwords.get(REPLICA.host) ?? {});

test("sends passwords, keyed by hash, to all agents before the account is created", async () => {
  harness.applyUser("api");
  const { putAccounts } = harness.agents;
  harness.agents.putAccounts = (address, credentials, desired) => {
    expect(replicaPasswords()).toHaveLength(1);
    return putAccounts.call(harness.agents, address, credentials, desired);
  };
  await harness.reconcile();
  const [[hash = "", password = ""] = []] = replicaPasswords();
  expect([password, matchesPasswordHash(hash, password)]).toEqual([
    harness.readSecret("api-mysql")["password"],
    true,
  ]);
  expect(harness.agents.passwords.get(SAMPLE_PRIMARY_AGENT.address.host)).toEqual({ [hash]: password });
  expect(JSON.stringify(harness.find("MySQLUser retail/api"))).not.toContain(password);
});

test("sends each password once, and all of them again after an agent restarts", async () => {
  harness.applyUser("api");
  harness.applyUser("other");
  await harness.reconcile();
  expect(replicaPasswords()).toHaveLength(2);
  harness.agents.passwords.clear();
  await harness.reconcile();
  expect(replicaPasswords()).toEqual([]);
  harness.agents.processIdentity = "another";
  await harness.reconcile();
  expect(replicaPasswords()).toHaveLength(2);
});

test("does not send the password of an account that requires TLS", async () => {
  harness.applyUser("api", { require: "ssl" });
  await harness.reconcile();
  expect(replicaPasswords()).toEqual([]);
});

test("an unresponsive agent does not block account creation", async () => {
  harness.agents.putPasswords = () => Promise.reject(new Error("no answer in time"));
  harness.applyUser("api");
  await harness.reconcile();
  expect(harness.describeStatus("MySQLUser retail/api")).toContain("Ready");
});
