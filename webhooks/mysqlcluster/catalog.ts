import { validateCronSchedule } from "../../api/kinds/cronSchedule";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import type { MaintenanceWindows } from "../../api/plan/windows";
import type { ClusterAdmissionChange } from "./rule";

export function validateImageCatalog({ next: { spec } }: ClusterAdmissionChange): ValidationProblem[] {
  if (spec.imageCatalog === undefined && spec.imageCatalogScope !== undefined)
    return [
      rejectField(["spec", "imageCatalogScope"], "requires spec.imageCatalog", {
        remedy: "Set spec.imageCatalog, or remove this field.",
      }),
    ];
  if (spec.imageCatalog === undefined || spec.image === undefined) return [];
  const remedy = "Remove one of them.";
  return [
    rejectField(["spec", "imageCatalog"], "cannot be combined with spec.image", {
      got: spec.imageCatalog,
      remedy,
    }),
  ];
}

const MAINTENANCE = ["spec", "maintenance"];
const REMEDY = {
  schedule: "Use a value such as 0 3 * * 0.",
  timeZone: "Use a value such as Europe/Berlin.",
} as const;

export function validateMaintenanceWindows({ next: { spec } }: ClusterAdmissionChange): ValidationProblem[] {
  const { windows = [], hours = [], restarts = "now", upgrade = "none" } = spec.maintenance ?? {};
  const invalid = [...validateSchedules("windows", windows), ...validateSchedules("hours", hours)];
  if (windows.length > 0) return invalid;
  const waiting = [
    ...(restarts === "window" ? [{ path: [...MAINTENANCE, "restarts"], got: restarts }] : []),
    ...(upgrade === "patch" ? [{ path: [...MAINTENANCE, "upgrade"], got: upgrade }] : []),
    ...(spec.update?.agent === "window" ? [{ path: ["spec", "update", "agent"], got: "window" }] : []),
  ];
  const missingWindow = waiting.map(({ path, got }) =>
    rejectField(path, "requires a maintenance window", { got, remedy: "Add maintenance.windows." }),
  );
  return [...invalid, ...missingWindow];
}

function validateSchedules(list: "windows" | "hours", windows: MaintenanceWindows): ValidationProblem[] {
  return windows.flatMap((window, i) => {
    const fault = validateCronSchedule(window);
    if (!fault) return [];
    const { field, message } = fault;
    return [
      rejectField([...MAINTENANCE, list, i, field], message, { got: window[field], remedy: REMEDY[field] }),
    ];
  });
}
