/** The plan for the accounts of a new cluster that is created from a backup, a clone or a snapshot. */
import { createPlanEntry } from "../../api/kinds/problem";
import { listCopiedAccountSteps } from "../../api/plan/copiedAccounts";
import { unlessVolumesAreRetained } from "./retainedVolumes";

export const describeCopiedAccounts = unlessVolumesAreRetained(({ next }) =>
  listCopiedAccountSteps(next).map((step) => createPlanEntry([], step)),
);
