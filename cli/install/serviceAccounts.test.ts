import { expect, test } from "vitest";
import { pepr } from "../../package.json";
import { groupRbacRulesByScope } from "./serviceAccounts";

/** A Role for a cluster-scoped resource grants nothing, so a new resource has to be classified. */
test("grants only namespaced resources through the Roles of watched namespaces", () => {
  const { watchedNamespaces } = groupRbacRulesByScope([...pepr.rbac, ...pepr.rbacAdmission]);
  const resources = watchedNamespaces
    .flatMap((rule) => rule.resources)
    .map((name) => name.split("/")[0] ?? "");
  const namespaced = `certificaterequests certificates configmaps daemonsets deployments endpointslices events jobs
    localsubjectaccessreviews networkpolicies persistentvolumeclaims poddisruptionbudgets podmonitors pods
    prometheusrules resourcequotas rolebindings roles secrets serviceaccounts services statefulsets volumesnapshots`;
  expect(new Set(resources.filter((name) => !name.startsWith("mysql")))).toEqual(
    new Set(namespaced.split(/\s+/)),
  );
});
