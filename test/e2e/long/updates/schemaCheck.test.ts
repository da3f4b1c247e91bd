/** The upgrade check's Job and its temporary account on Kubernetes. */
import { expect } from "vitest";
import { loadImageArchive } from "../../../../sandbox/images";
import { applyManifests } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import type { ClusterRef } from "../../../kit/cluster/read";
import { buildMysqlSeriesImage } from "../../../kit/seriesImage";
import { waitFor } from "../../../kit/waits";
import { queryPrimary } from "../../support/backups";
import { waitForClusterMembers } from "../../support/members";
import { buildOperationManifest, readOperation } from "../../support/operations";
import {
  kubectlInNamespace,
  clusterTest,
  E2E_NAMESPACE,
  HEALTHY_TIMEOUT_MS,
} from "../../support/sharedCluster";

const CHECKED: ClusterRef = { namespace: E2E_NAMESPACE, name: "checked" };
const WAIT = { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, intervalMs: 1_000 };

clusterTest(
  "MySQL 9.7 rejects a routine of an 8.4 cluster in a Job, whose account is then removed",
  async () => {
    await loadImageArchive(await buildMysqlSeriesImage("8.4"));
    await applyCluster(CHECKED, { version: "8.4", instances: 1, deletion: { volumes: "delete" } });
    await waitForClusterMembers(CHECKED, { members: ["checked-0"] }, WAIT.deadlineMs);
    await queryPrimary(CHECKED, "CREATE PROCEDURE reserved() SELECT 1 AS library");
    await applyManifests(
      buildOperationManifest("check", {
        cluster: CHECKED.name,
        type: "upgrade",
        upgrade: { version: "9.7" },
      }),
    );
    const result = await waitFor("the upgrade check", WAIT, async () => {
      const { status } = await readOperation("check");
      return status?.result === undefined
        ? (status?.conditions?.[0]?.message ?? "not reconciled yet")
        : { value: status.result };
    });
    expect(result).toMatch(/^The procedure \w+\.reserved cannot be created on MySQL 9\.7 .*LIBRARY/);
    await waitFor("the account to be removed", WAIT, async () => {
      const users = await kubectlInNamespace("get", "mysqlusers", "-o", "name");
      return users.includes("upgrade-check") ? users : { value: undefined };
    });
    await deleteCluster(CHECKED);
  },
  CHECKED,
);
