/** Planned changes and ordinary load, which must raise no alert. */
import type { Drill } from "../drill";

export const PLANNED_CHANGE_DRILLS: readonly Drill[] = [
  {
    name: "stopped-cluster",
    instances: [1, 3],
    stages: [{ act: (drill) => drill.shell("kubectl porpoise stop shop"), alerts: [] }],
    recover: (drill) => drill.shell("kubectl porpoise start shop"),
    isClusterReusable: true,
  },
];
