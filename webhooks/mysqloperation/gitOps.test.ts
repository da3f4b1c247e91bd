/** An operation that a GitOps tool manages runs again whenever the finished resource is deleted. */
import { expect, test } from "vitest";
import {
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { operationAdmission } from "./admission";

const spec = { cluster: "shop", type: "restart" };

test.each([
  ["argocd-controller", "argocd"],
  ["kustomize-controller", "flux"],
  ["kubectl-client-side-apply", undefined],
  ["kubectl-create", undefined],
])("warns about repeated runs only if a GitOps tool created the operation: %s", async (manager, tool) => {
  const managedFields = [{ manager, fieldsV1: { "f:spec": { "f:type": {} } } }];
  const metadata = { name: "weekly", managedFields } as { name: string };
  const next = buildSampleResource({ kind: "MySQLOperation", metadata, spec });
  const answer = await getAdmissionMessages(operationAdmission, next, {
    reader: createFakeReader(buildRetailCluster()),
  });
  const advice = `advice: ${tool} will recreate this operation when it is deleted 7d after finishing, so it will run again. Remove it from Git and use kubectl create.`;
  expect(answer.filter((line) => line.includes("will recreate this operation"))).toEqual(
    tool === undefined ? [] : [advice],
  );
});
