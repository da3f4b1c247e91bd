import { expect, test } from "vitest";
import type { ApiObject } from "../../api/kinds/object";
import { formatProblem } from "../../api/kinds/problem";
import { adviseManagers } from "./managers";
import { shopCluster } from "./sample";

/** `owners` maps each field manager to the fields of the spec that it owns. */
function managed(owners: Record<string, object>): ApiObject {
  const managedFields = Object.entries(owners).map(([manager, spec]) => ({
    manager,
    fieldsV1: { "f:spec": spec, "f:metadata": { "f:labels": {} } },
  }));
  const one = shopCluster();
  return { ...one, metadata: { ...one.metadata, managedFields } as ApiObject["metadata"] };
}
const told = (next: ApiObject, previous?: ApiObject) => adviseManagers(next, previous).map(formatProblem);

const version = { "f:version": {}, "f:storage": { ".": {}, "f:size": {} } };
const byTool = managed({ "argocd-controller": version });

test("warns when a user edits a field that Argo CD manages", () => {
  const edited = managed({
    "argocd-controller": { "f:storage": { "f:size": {} } },
    "kubectl-edit": { "f:version": {} },
  });
  expect(told(edited, byTool)).toEqual([
    "advice: argocd manages spec.version and will revert this change. Change the source manifest instead.",
  ]);
});

test("does not warn on creation, or when the tool changes its own fields", () => {
  expect(told(byTool, byTool)).toEqual([]);
  expect(told(byTool)).toEqual([]);
});

test("names Flux and the full path of a nested field", () => {
  const byFlux = managed({ "kustomize-controller": version });
  const edited = managed({ "kustomize-controller": { "f:version": {} }, kubectl: version });
  expect(told(edited, byFlux)).toEqual([
    "advice: flux manages spec.storage.size and will revert this change. Change the source manifest instead.",
  ]);
});

test("does not warn about fields that kubectl managed", () => {
  expect(told(managed({ "kubectl-edit": version }), managed({ "kubectl-apply": version }))).toEqual([]);
});
