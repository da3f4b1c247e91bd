import type { Drill } from "../drill";
import { ACCOUNT_DRILLS } from "./accounts";
import { BACKUP_DRILLS } from "./backups";
import { CORRUPT_PAGE_DRILLS } from "./corruptPage";
import { DEGRADED_WORKLOAD_DRILLS } from "./degradedWorkload";
import { EXHAUSTED_RESOURCE_DRILLS } from "./exhaustedResources";
import { HANGING_CLIENTS_DRILL } from "./hangingClients";
import { LOST_MEMBER_DRILLS } from "./lostMembers";
import { PLANNED_CHANGE_DRILLS } from "./plannedChanges";
import { RETURNING_OBJECT_DRILLS } from "./returningObjects";
import { SESSION_DRILLS } from "./sessions";
import { SITE_DRILLS } from "./sites";
import { SLOW_DISK_DRILLS } from "./slowDisk";
import { SNAPSHOT_DRILLS } from "./snapshots";
import { UNREACHABLE_PRIMARY_DRILL } from "./unreachablePrimary";

export const DRILLS: readonly Drill[] = [
  ...EXHAUSTED_RESOURCE_DRILLS,
  ...CORRUPT_PAGE_DRILLS,
  ...SITE_DRILLS,
  ...LOST_MEMBER_DRILLS,
  HANGING_CLIENTS_DRILL,
  ...SESSION_DRILLS,
  ...DEGRADED_WORKLOAD_DRILLS,
  ...SLOW_DISK_DRILLS,
  UNREACHABLE_PRIMARY_DRILL,
  ...PLANNED_CHANGE_DRILLS,
  ...ACCOUNT_DRILLS,
  ...BACKUP_DRILLS,
  ...RETURNING_OBJECT_DRILLS,
  ...SNAPSHOT_DRILLS,
];
