import { expect, test } from "vitest";
import type { PorpoiseResource } from "../../api/kinds/object";
import { formatValidationProblem } from "../../api/kinds/problem";
import { warnGitOpsConflicts } from "./fieldManagers";
import { buildRetailCluster } from "../../test/samples/webhookResources";

/** `owners` maps each field manager to the fields of the spec that it owns. */
function managed(owners: Record<string, object>): PorpoiseResource {
  const managedFields = Object.entries(owners).map(([manager, spec]) => ({
    manager,
    fieldsV1: { "f:spec": spec, "f:metadata": { "f:labels": {} } },
  }));
  const one = buildRetailCluster();
  return { ...one, metadata: { ...one.metadata, managedFields } as PorpoiseResource["metadata"] };
}
const listWarnings = (next: PorpoiseResource, previous?: PorpoiseResource) =>
  warnGitOpsConflicts(next, previous).map(formatValidationProblem);

const version = { "f:version": {}, "f:storage": { ".": {}, "f:size": {} } };
const byTool = managed({ "argocd-controller": version });

test("warns when a user edits a field that Argo CD manages", () => {
  const edited = managed({
    "argocd-controller": { "f:storage": { "f:size": {} } },
    "kubectl-edit": { "f:version": {} },
  });
  expect(listWarnings(edited, byTool)).toEqual([
    "advice: argocd manages spec.version and will revert this change. Change the source manifest instead.",
  ]);
});

test("does not warn on creation, or when the tool changes its own fields", () => {
  expect(listWarnings(byTool, byTool)).toEqual([]);
  expect(listWarnings(byTool)).toEqual([]);
});

test("names Flux and the full path of a nested field", () => {
  const byFlux = managed({ "kustomize-controller": version });
  const edited = managed({ "kustomize-controller": { "f:version": {} }, kubectl: version });
  expect(listWarnings(edited, byFlux)).toEqual([
    "advice: flux manages spec.storage.size and will revert this change. Change the source manifest instead.",
  ]);
});

test("does not warn about fields that kubectl managed", () => {
  expect(listWarnings(managed({ "kubectl-edit": version }), managed({ "kubectl-apply": version }))).toEqual(
    [],
  );
});
