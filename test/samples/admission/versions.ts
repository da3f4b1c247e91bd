/** Rejections of MySQL versions and of series-specific options. */
import { GROUP_REPLICATION_CASES } from "./groupReplication";
import { clusterFixture, type AdmissionCase } from "./fixtures";

export const VERSION_REJECTION_CASES: readonly AdmissionCase[] = [
  ...GROUP_REPLICATION_CASES,
  {
    existing: [clusterFixture()],
    patch: { spec: { version: "8.4" } },
    expectedMessage: "spec.version: cannot be downgraded; got 9.7 -> 8.4. Restore an 8.4 backup.",
  },
  {
    existing: [clusterFixture({ version: "9.7.4" })],
    patch: { spec: { version: "9.7.3" } },
    expectedMessage: "spec.version: cannot be downgraded; got 9.7.4 -> 9.7.3. Restore a 9.7.3 backup.",
  },
  {
    existing: [clusterFixture({ version: "8.0" })],
    patch: { spec: { version: "9.7" } },
    expectedMessage: "spec.version: an upgrade cannot skip 8.4; got 8.0 -> 9.7. Upgrade to 8.4 first.",
  },
  {
    create: clusterFixture({ version: "8.0", config: { expire_logs_days: 7 } }),
    expectedMessage: "spec.config.expire_logs_days: has no effect. Use binlog_expire_logs_seconds.",
  },
  {
    create: clusterFixture({ version: "9.8" }),
    expectedMessage:
      "spec.version: is not a supported MySQL version; got 9.8. Supported versions: 8.0, 8.4, 9.7.",
  },
  {
    create: clusterFixture({ version: "9.7.99" }),
    expectedMessage:
      "spec.version: is not a supported MySQL version; got 9.7.99. Supported versions: 9.7, 9.7.4.",
  },
];
