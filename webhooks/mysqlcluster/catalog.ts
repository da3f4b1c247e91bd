/** Validates spec.imageCatalog and spec.maintenance. */
import { faultOfTimes } from "../../api/kinds/clock";
import { refuse, type Problem } from "../../api/kinds/problem";
import type { Windows } from "../../api/plan/windows";
import type { Change } from "./rule";

export function validateCatalog({ next: { spec } }: Change): Problem[] {
  if (spec.imageCatalog === undefined && spec.imageCatalogScope !== undefined)
    return [
      refuse(["spec", "imageCatalogScope"], "requires spec.imageCatalog", {
        remedy: "Set spec.imageCatalog, or remove this field.",
      }),
    ];
  if (spec.imageCatalog === undefined || spec.image === undefined) return [];
  const remedy = "Remove one of them.";
  return [
    refuse(["spec", "imageCatalog"], "cannot be combined with spec.image", {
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

export function validateMaintenance({ next: { spec } }: Change): Problem[] {
  const { windows = [], hours = [], restarts = "now", upgrade = "none" } = spec.maintenance ?? {};
  const wrong = [...faultsIn("windows", windows), ...faultsIn("hours", hours)];
  if (windows.length > 0) return wrong;
  const waiting = [
    ...(restarts === "window" ? [{ path: [...MAINTENANCE, "restarts"], got: restarts }] : []),
    ...(upgrade === "patch" ? [{ path: [...MAINTENANCE, "upgrade"], got: upgrade }] : []),
    ...(spec.update?.agent === "window" ? [{ path: ["spec", "update", "agent"], got: "window" }] : []),
  ];
  const idle = waiting.map(({ path, got }) =>
    refuse(path, "requires a maintenance window", { got, remedy: "Add maintenance.windows." }),
  );
  return [...wrong, ...idle];
}

function faultsIn(list: "windows" | "hours", windows: Windows): Problem[] {
  return windows.flatMap((window, i) => {
    const fault = faultOfTimes(window);
    if (!fault) return [];
    const { field, what } = fault;
    return [refuse([...MAINTENANCE, list, i, field], what, { got: window[field], remedy: REMEDY[field] })];
  });
}
