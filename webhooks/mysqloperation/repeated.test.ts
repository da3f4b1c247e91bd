/** An operation that a GitOps tool manages runs again whenever the finished resource is deleted. */
import { expect, test } from "vitest";
import { said, sample, shopCluster, world } from "../common/sample";
import { admission } from "./admission";

const spec = { cluster: "shop", type: "restart" };

test.each([
  ["argocd-controller", "argocd"],
  ["kustomize-controller", "flux"],
  ["kubectl-client-side-apply", undefined],
  ["kubectl-create", undefined],
])("warns about repeated runs only if a GitOps tool created the operation: %s", async (manager, tool) => {
  const managedFields = [{ manager, fieldsV1: { "f:spec": { "f:type": {} } } }];
  const metadata = { name: "weekly", managedFields } as { name: string };
  const next = sample({ kind: "MySQLOperation", metadata, spec });
  const answer = await said(admission, next, { reader: world(shopCluster()) });
  const advice = `advice: ${tool} will recreate this operation when it is deleted 7d after finishing, so it will run again. Remove it from Git and use kubectl create.`;
  expect(answer.filter((line) => line.includes("will recreate this operation"))).toEqual(
    tool === undefined ? [] : [advice],
  );
});
