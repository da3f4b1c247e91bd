/** The clone time in a change plan follows from the agents' clone bandwidth limit. */
import { expect, test } from "vitest";
import { computeCloneLimitOptions } from "../../../agent/raft/mysqld/cloneLimits";
import type { MySQLClusterStatus } from "../../../api/kinds/mysqlcluster";
import { formatCloneEstimate } from "../../../webhooks/common/cloneEstimate";

const status: MySQLClusterStatus = {
  primary: "shop-0",
  members: [{ name: "shop-0", role: "primary", ready: true, disk: { free: "0Gi", total: "100Gi" } }],
};
const announced = (donor: "replica" | "primary", config = {}) =>
  formatCloneEstimate({ cloneCount: 1, volumeSize: "200Gi", status, donor, config });

test.each(["replica", "primary"] as const)(
  "the plan estimates a clone from a %s with the agents' bandwidth limit",
  (donor) => {
    const mib = computeCloneLimitOptions("", donor)["clone_max_data_bandwidth"] ?? 0;
    const minutes = Math.round((100 * 1024) / mib / 60);
    expect(announced(donor)).toBe(`up to 100Gi, about ${minutes} min at ${mib} MiB/s`);
  },
);

test("the plan estimates a clone with the user's bandwidth limit, which the agents keep", () => {
  const config = { "loose-clone-max-data-bandwidth": 400 };
  expect(computeCloneLimitOptions("loose-clone-max-data-bandwidth = 400", "replica")).not.toHaveProperty(
    "clone_max_data_bandwidth",
  );
  expect(announced("replica", config)).toBe("up to 100Gi, about 4 min at 400 MiB/s");
  expect(announced("primary", { clone_max_data_bandwidth: 0 })).toBe(
    "up to 100Gi, as fast as disks and network allow",
  );
});
