/** A reconfigure operation is validated like the same change to the cluster. */
import { expect, test } from "vitest";
import {
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { operationAdmission } from "./admission";
import { getOperationMessages, HEALTHY_MEMBERS } from "../../test/samples/webhookOperations";

const CONFIG = { spec: { config: { max_connections: 200 } } };
const setting = (config: Readonly<Record<string, string | number>>) =>
  ({ type: "reconfigure", reconfigure: { config } }) as const;

test("reports invalid options at their path in the operation", async () => {
  expect(await getOperationMessages(setting({ log_bin: "OFF", max_connection: 3 }), CONFIG)).toEqual([
    "spec.reconfigure.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
    "spec.reconfigure.config.max_connection: unknown to MySQL 9.7.4. Use max_connections.",
  ]);
});

test("rejects an option whose current value is too long to roll back", async () => {
  const long = { spec: { config: { init_connect: `SET @a='${"x".repeat(4_000)}'` } } };
  expect(await getOperationMessages(setting({ init_connect: "SET @a=1" }), long)).toEqual([
    "spec.reconfigure.config.init_connect: its current value is too long to be saved for rollback. Edit spec.config of shop directly.",
  ]);
});

test("plans the change regardless of how options are spelled", async () => {
  expect(
    await getOperationMessages(setting({ "max-connections": 300, innodb_page_cleaners: 2 }), CONFIG),
  ).toEqual([
    "plan: online: config.max_connections 200 -> 300 on 3 instances",
    "plan: restart: shop-2, shop-0, switchover, shop-1 (config.innodb_page_cleaners)",
    "plan: write downtime: about 0.1 s at the switchover, longer under load or through a proxy",
  ]);
});

test("warns that a GitOps tool will revert the option", async () => {
  const shop = buildRetailCluster(CONFIG.spec, { primary: "shop-1", members: HEALTHY_MEMBERS });
  const fields = { "f:spec": { "f:config": { "f:max_connections": {}, "f:sql_mode": {} } } };
  const managedFields = [{ manager: "argocd-controller", fieldsV1: fields }];
  const spec = { cluster: "shop", ...setting({ max_connections: 300 }) };
  const reader = createFakeReader({ ...shop, metadata: { ...shop.metadata, managedFields } } as typeof shop);
  expect(
    await getAdmissionMessages(operationAdmission, buildSampleResource({ kind: "MySQLOperation", spec }), {
      reader,
    }),
  ).toEqual([
    "advice: argocd manages spec.config.max_connections and will revert this change. Change the source manifest instead.",
    "plan: online: config.max_connections 200 -> 300 on 3 instances",
  ]);
});
