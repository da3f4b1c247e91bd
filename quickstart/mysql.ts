/**
 * `make sandbox-mysql`: runs the mysql client in one of the cluster's pods, and connects to the primary's
 * Service as the application user.
 */
import { spawnSync } from "node:child_process";
import { LABEL } from "../api/kinds/labels";
import { resourceNames } from "../api/kinds/names";
import { POD_PATHS } from "../api/wire/paths";
import { getKubectlTarget, setKubectlTarget, kubectl } from "../sandbox/kube";
import { findExternalKubeconfig } from "./cluster";
import { reportScriptFailure } from "../scripts/lib/fail";

// The password stays in the pod: the client reads it from the mounted Secret, not from a command line.
const buildSecretExpression = (key: string): string => `$(cat ${POD_PATHS.secrets}/app/${key})`;

async function main(): Promise<void> {
  const given = findExternalKubeconfig(process.env);
  if (given !== undefined) setKubectlTarget({ kubectl: "kubectl", kubeconfig: given });
  const cluster = process.env["C"] || "shop";
  const namespace = process.env["NS"] || "default";
  const selector = `${LABEL.cluster}=${cluster}`;
  const pods = await kubectl(["-n", namespace, "get", "pods", "-l", selector, "-o", "name"]);
  const pod = pods.trim().split("\n")[0];
  if (!pod)
    throw new Error(
      `cluster ${cluster} has no pods in namespace ${namespace}; select another with C=name and NS=namespace`,
    );
  const host = resourceNames.service(cluster);
  const client = `MYSQL_PWD="${buildSecretExpression("password")}" exec mysql --default-character-set=utf8mb4 -h ${host} -u "${buildSecretExpression("username")}" "${buildSecretExpression("database")}"`;
  const tty = process.stdin.isTTY ? ["-it"] : ["-i"];
  const args = ["-n", namespace, "exec", ...tty, pod, "-c", "mysql", "--", "sh", "-c", client];
  const env = { ...process.env, KUBECONFIG: getKubectlTarget().kubeconfig };
  process.exitCode = spawnSync(getKubectlTarget().kubectl, args, { stdio: "inherit", env }).status ?? 1;
}

main().catch(reportScriptFailure);
