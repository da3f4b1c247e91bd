/** A GitOps tool re-creates an operation whenever the finished resource is deleted. */
import { expect, test } from "vitest";
import { buildHistoryPatch, REQUEST_HISTORY_NAME } from "../../api/wire/requestHistory";
import {
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { operationAdmission } from "./admission";

const spec = { cluster: "shop", type: "restart" };

test("accepts a start of a running cluster only if it has returned from Git", async () => {
  const metadata = { name: "start", managedFields: [{ manager: "kustomize-controller" }] };
  const next = buildSampleResource({ kind: "MySQLOperation", metadata, spec: { ...spec, type: "start" } });
  const history = {
    ...buildSampleResource({ kind: "ConfigMap", metadata: { name: REQUEST_HISTORY_NAME }, spec }),
    data: buildHistoryPatch(undefined, next, { name: "start", uid: "original" }),
  };
  expect(await getAdmissionMessages(operationAdmission, next)).toEqual([
    expect.stringContaining("is not stopped"),
  ]);
  const reader = createFakeReader(buildRetailCluster(), history);
  expect(await getAdmissionMessages(operationAdmission, next, { reader })).toEqual([
    expect.stringMatching(/^advice: .*will not run again.*use a new name/),
  ]);
});

test.each([
  ["argocd-controller", "argocd"],
  ["kustomize-controller", "flux"],
  ["kubectl-client-side-apply", undefined],
  ["kubectl-create", undefined],
])(
  "warns about repeated runs only if a GitOps tool created a repeatable operation: %s",
  async (manager, tool) => {
    const managedFields = [{ manager, fieldsV1: { "f:spec": { "f:type": {} } } }];
    const metadata = { name: "weekly", annotations: { "porpoise.dev/run-once": "false" }, managedFields } as {
      name: string;
    };
    const next = buildSampleResource({ kind: "MySQLOperation", metadata, spec });
    const messages = await getAdmissionMessages(operationAdmission, next, {
      reader: createFakeReader(buildRetailCluster()),
    });
    const advice = `advice: ${tool} will recreate this operation when it is deleted 7d after finishing, so it will run again. Remove it from Git and use kubectl create.`;
    expect(messages.filter((line) => line.includes("will recreate this operation"))).toEqual(
      tool === undefined ? [] : [advice],
    );
  },
);
