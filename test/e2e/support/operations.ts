/** Helpers that apply MySQLOperations to the shared cluster and wait for them to finish. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { MySQLOperation } from "../../../api/kinds/mysqloperation";
import { waitFor } from "../../kit/waits";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { applyManifests, kubectlJson } from "../../../sandbox/kube";
import { kubectlInNamespace, E2E_NAMESPACE, HEALTHY_TIMEOUT_MS } from "./sharedCluster";

export const readOperation = (name: string): Promise<MySQLOperation> =>
  kubectlJson<MySQLOperation>(["-n", E2E_NAMESPACE, "get", "mysqloperation", name]);

export async function waitForOperationSuccess(
  name: string,
  deadlineMs = HEALTHY_TIMEOUT_MS,
): Promise<MySQLOperation> {
  const operation = await waitFor(
    `operation ${name} to finish`,
    { deadlineMs, intervalMs: 500 },
    async () => {
      const one = await readOperation(name);
      const { phase = "", conditions } = one.status ?? {};
      if (["Succeeded", "Failed", "Cancelled"].includes(phase)) return { value: one };
      return `${phase}: ${conditions?.[0]?.message ?? "not reconciled yet"}`;
    },
  );
  expect(operation.status, operation.status?.result).toMatchObject({ phase: "Succeeded" });
  return operation;
}

export const buildOperationManifest = (name: string, spec: object): string =>
  JSON.stringify({
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLOperation",
    metadata: { name, namespace: E2E_NAMESPACE },
    spec: { cluster: "shop", ...spec },
  });

/** Applies examples/operations/<name>.yaml, after deleting any earlier operation with the same name. */
export async function applyExampleOperation(
  name: string,
  change = (text: string): string => text,
): Promise<void> {
  await kubectlInNamespace("delete", "mysqloperation", `shop-${name}`, "--ignore-not-found");
  const text = readFileSync(join(CHECKOUT_ROOT, "examples", "operations", `${name}.yaml`), "utf8");
  await applyManifests(change(text).replace("metadata: {", `metadata: { namespace: ${E2E_NAMESPACE},`));
}

/** Applies an example and waits for its success. */
export async function runExampleOperation(
  name: string,
  change?: (text: string) => string,
): Promise<MySQLOperation> {
  await applyExampleOperation(name, change);
  return waitForOperationSuccess(`shop-${name}`);
}
