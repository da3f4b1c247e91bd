/** Creates MySQLRestores and follows their progress. */
import type { MySQLRestore, MySQLRestoreSpec, MySQLRestoreStatus } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import type { KubeObject } from "../../../lib/kube/objects";
import { applyManifests } from "../../../sandbox/kube";
import { getSandboxKubeClient } from "../../kit/cluster/read";
import { WaitAbandonedError, waitFor } from "../../kit/waits";
import { RESTORE_TIMEOUT_MS } from "./backups";
import { E2E_NAMESPACE } from "./sharedCluster";

const buildRestoreRef = (name: string) => ({
  apiVersion: API_VERSION,
  kind: "MySQLRestore",
  name,
  namespace: E2E_NAMESPACE,
});

export async function createRestore(name: string, spec: Omit<MySQLRestoreSpec, "confirm">): Promise<void> {
  const { apiVersion, kind, ...metadata } = buildRestoreRef(name);
  await applyManifests([{ apiVersion, kind, metadata, spec: { ...spec, confirm: spec.cluster } }]);
}

/** `goal` follows the restore's name in the error. Throws if the restore fails instead. */
export const waitForRestore = (
  name: string,
  goal: string,
  isReached: (status: MySQLRestoreStatus) => boolean,
): Promise<MySQLRestoreStatus> =>
  waitFor(`${name} ${goal}`, { deadlineMs: RESTORE_TIMEOUT_MS, intervalMs: 200 }, async () => {
    const { status = {} } =
      (await getSandboxKubeClient().get<MySQLRestore & KubeObject>(buildRestoreRef(name))) ?? {};
    if (isReached(status)) return { value: status };
    const { phase = "", conditions = [] } = status;
    const messages = conditions.map(({ message }) => message).join(" ");
    if (phase === "Failed") throw new WaitAbandonedError(`${name} has failed: ${messages}`);
    return `${phase}: ${messages}`;
  });

export const waitForRestorePhase = (name: string, expected: string): Promise<MySQLRestoreStatus> =>
  waitForRestore(name, `to be ${expected}`, ({ phase }) => phase === expected);

export const concludeRestore = (name: string, conclude: "accept" | "revert"): Promise<unknown> =>
  getSandboxKubeClient().patch(buildRestoreRef(name), { spec: { conclude } });

export const deleteRestore = (name: string): Promise<unknown> =>
  getSandboxKubeClient().delete(buildRestoreRef(name));
