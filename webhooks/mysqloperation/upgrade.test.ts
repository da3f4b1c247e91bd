/** An upgrade operation is validated like the same change to the cluster. */
import { expect, test } from "vitest";
import type { MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import { getOperationMessages, HEALTHY_MEMBERS } from "../../test/samples/webhookOperations";

const to = (upgrade: NonNullable<MySQLOperationSpec["upgrade"]>) => ({ type: "upgrade", upgrade }) as const;
const CUSTOM_IMAGE_CLUSTER = { spec: { image: "corp/mysql:9.7.4", version: "9.7.4" } };

test("rejects an upgrade to an unknown version", async () => {
  const [refusal] = await getOperationMessages(to({ version: "9.9" }));
  expect(refusal).toMatch(
    /^spec\.upgrade\.version: is not a supported MySQL version; got 9\.9\. Supported versions: /,
  );
});

test("allows a rollback only until the primary runs the newer version", async () => {
  const back = to({ version: "9.7.3", image: "corp/mysql:9.7.3" });
  const runs = (version: string) => ({
    ...CUSTOM_IMAGE_CLUSTER,
    status: { version, primary: "shop-1", members: HEALTHY_MEMBERS },
  });
  expect(await getOperationMessages(back, runs("9.7.4"))).toEqual([
    "spec.upgrade.version: cannot be downgraded; got 9.7.4 -> 9.7.3. Restore a 9.7.3 backup.",
  ]);
  expect((await getOperationMessages(back, runs("9.7.3")))[0]).toMatch(/^plan: restart/);
});

test("requires a new image if the cluster uses a custom image", async () => {
  expect(await getOperationMessages(to({ version: "9.7.5" }), CUSTOM_IMAGE_CLUSTER)).toEqual([
    "spec.upgrade.image: is required, because shop uses the custom image corp/mysql:9.7.4. Set it to an image of MySQL 9.7.5.",
  ]);
});

test("shows the plan of the upgrade, with a notice for checkOnly", async () => {
  const next = { version: "9.7.5", image: "corp/mysql:9.7.5" };
  const restart = "plan: restart: shop-2, shop-0, switchover, shop-1 (image)";
  expect((await getOperationMessages(to(next), CUSTOM_IMAGE_CLUSTER))[0]).toBe(restart);
  const checkLines = await getOperationMessages(to({ ...next, checkOnly: true }), CUSTOM_IMAGE_CLUSTER);
  expect(checkLines.slice(0, 2)).toEqual([
    "plan: check only: nothing changes now; the upgrade would do the following:",
    restart,
  ]);
});

test("reports every option that the new series has removed, and rejects skipping a series", async () => {
  const old = (version: string) => ({
    spec: { version, config: { innodb_log_file_size: "1G", temptable_use_mmap: "OFF" } },
    status: { version: `${version}.2`, primary: "shop-1", members: HEALTHY_MEMBERS },
  });
  const messages = await getOperationMessages(to({ version: "9.7" }), old("8.4"));
  const refused = (option: string) =>
    expect.stringContaining(
      `the resulting spec of shop would be invalid: spec.config.${option}: unknown to MySQL 9.7.4. `,
    );
  expect(messages).toEqual([refused("innodb_log_file_size"), refused("temptable_use_mmap")]);
  expect((await getOperationMessages(to({ version: "9.7" }), old("8.0")))[0]).toMatch(
    /an upgrade cannot skip 8\.4; got 8\.0/,
  );
});

test("admits checkOnly despite a removed option, so that the check can report all problems together", async () => {
  const cluster = {
    spec: { version: "8.4", config: { temptable_use_mmap: "OFF" } },
    status: { version: "8.4.2", primary: "shop-1", members: HEALTHY_MEMBERS },
  };
  const messages = await getOperationMessages(to({ version: "9.7", checkOnly: true }), cluster);
  expect(messages).toContainEqual(expect.stringMatching(/^plan: check only/));
  expect(messages).toContainEqual(expect.stringContaining("temptable_use_mmap: unknown to MySQL 9.7.4"));
});
