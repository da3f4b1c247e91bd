/** Rejections of MySQL versions and of series-specific options. */
import { GROUPS } from "./groups";
import { cluster, type Case } from "./things";

export const OF_VERSIONS: readonly Case[] = [
  ...GROUPS,
  {
    there: [cluster()],
    patch: { spec: { version: "8.4" } },
    says: "spec.version: cannot be downgraded; got 9.7 -> 8.4. Restore an 8.4 backup.",
  },
  {
    there: [cluster({ version: "9.7.4" })],
    patch: { spec: { version: "9.7.3" } },
    says: "spec.version: cannot be downgraded; got 9.7.4 -> 9.7.3. Restore a 9.7.3 backup.",
  },
  {
    there: [cluster({ version: "8.0" })],
    patch: { spec: { version: "9.7" } },
    says: "spec.version: an upgrade cannot skip 8.4; got 8.0 -> 9.7. Upgrade to 8.4 first.",
  },
  {
    create: cluster({ version: "8.0", config: { expire_logs_days: 7 } }),
    says: "spec.config.expire_logs_days: has no effect. Use binlog_expire_logs_seconds.",
  },
  {
    create: cluster({ version: "9.8" }),
    says: "spec.version: is not a supported MySQL version; got 9.8. Supported versions: 8.0, 8.4, 9.7.",
  },
  {
    create: cluster({ version: "9.7.99" }),
    says: "spec.version: is not a supported MySQL version; got 9.7.99. Supported versions: 9.7, 9.7.4.",
  },
];
