/** The table of drills. */
import type { Drill } from "../drill";
import { PLANNED_CHANGE_DRILLS } from "./plannedChanges";

export const DRILLS: readonly Drill[] = [...PLANNED_CHANGE_DRILLS];
