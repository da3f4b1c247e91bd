/**
 * Derives the PrimaryReachable condition from probes through the primary Service. Nothing acts on it: the
 * fault may be on the controller's side, and a failover would not repair that.
 */
import type { V1LabelSelector } from "@kubernetes/client-node";
import { HEALTHY_REASON, type ConditionReason } from "../../../api/kinds/conditions";
import { ANNOTATION } from "../../../api/kinds/labels";
import { CONTROLLER_PODS, resourceNames } from "../../../api/kinds/names";
import { getServiceMysqlPort } from "../../../api/plan/services";
import { isStopRequested, type DefaultedCluster } from "../../core/cluster/cluster";
import { getLeadershipKey } from "../../core/cluster/members/leadership";
import { decodeSecretValue, readSecret } from "../../core/cluster/secrets/secrets";
import type { ReconcileContext } from "../../core/reconciler/context";
import {
  falseCondition,
  findClusterCondition,
  trueCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import type { MysqlProbeResult } from "./mysqlProbe";
import type { PrimaryProbeRequest } from "./primaryProber";
import type { Service } from "./services";

const TYPE = "PrimaryReachable";
const MANUAL = "docs/troubleshooting.md#clients-cannot-reach-the-primary";

/** Returns undefined if there is nothing to probe. */
export async function buildPrimaryProbeRequest(
  context: ReconcileContext,
): Promise<PrimaryProbeRequest | undefined> {
  const { cluster, name, namespace, members, cache, kube, secrets } = context;
  if (!members.writer || isStopRequested(cluster) || explainDisabledProbe(cluster) !== undefined)
    return undefined;
  const ref = { apiVersion: "v1", kind: "Service", namespace, name: resourceNames.primaryService(name) };
  const service: Service | null | undefined = cache?.get(ref);
  const host = service?.spec?.clusterIP;
  if (host === undefined || host === "None") return undefined;
  // A Secret that the user supplied may lack the cluster's label.
  const read = async (secret: string) => secrets.get(secret) ?? readSecret(kube, namespace, secret);
  const system = await read(resourceNames.systemSecret(name));
  const login = {
    username: decodeSecretValue(system, "repl-username"),
    password: decodeSecretValue(system, "repl-password"),
    certificate: decodeSecretValue(await read(resourceNames.tlsSecret(name)), "tls.crt"),
  };
  const { status, reason } = findClusterCondition(cluster.status, TYPE) ?? {};
  const isReported = status === "True" || status === "False" || reason === "NeverReached";
  return {
    target: { host, port: getServiceMysqlPort(cluster.spec.services.primary), login },
    leadershipId: getLeadershipKey(members.writer),
    isReportedReachable: isReported ? status === "True" : undefined,
  };
}

/** Names the setting with which a failed probe would say nothing about clients. */
function explainDisabledProbe({ metadata, spec }: DefaultedCluster): string | undefined {
  if (metadata.annotations?.[ANNOTATION.skipPrimaryProbe] === "true")
    return `the annotation ${ANNOTATION.skipPrimaryProbe} is set`;
  if (spec.services.primary?.internalTrafficPolicy === "Local")
    return "spec.services.primary.internalTrafficPolicy is Local";
  const { enabled, clients } = spec.networkPolicy ?? {};
  const admitsController = clients?.some(
    ({ namespaceSelector, podSelector = {} }) =>
      namespaceSelector !== undefined &&
      selects(namespaceSelector, "kubernetes.io/metadata.name", CONTROLLER_PODS.namespace) &&
      selects(podSelector, "app", CONTROLLER_PODS.app),
  );
  return enabled !== false && admitsController === false
    ? `spec.networkPolicy.clients does not list the controller's namespace, ${CONTROLLER_PODS.namespace}`
    : undefined;
}

/** True if the selector matches every object that has this label. */
function selects({ matchLabels = {}, matchExpressions = [] }: V1LabelSelector, key: string, value: string) {
  return (
    Object.entries(matchLabels).every(([one, wanted]) => one === key && wanted === value) &&
    matchExpressions.every((one) => one.key === key && one.operator === "In" && one.values?.includes(value))
  );
}

const unknown = (reason: ConditionReason, message: string): ConditionFinding => ({
  type: TYPE,
  status: "Unknown",
  reason,
  message,
});

/**
 * The previous condition's reason records whether a probe has ever succeeded, so that this survives a restart
 * of the controller. Without a new result, as during a failover, the condition stays as it is.
 */
export function buildPrimaryReachableConditions({
  cluster,
  observed: { primaryProbe },
}: ClusterStatusContext): readonly ConditionFinding[] {
  const service = resourceNames.primaryService(cluster.metadata.name);
  const disabled = explainDisabledProbe(cluster);
  if (disabled !== undefined)
    return [unknown("ProbeDisabled", `Service ${service} is not probed, because ${disabled}.`)];
  const before = findClusterCondition(cluster.status, TYPE) as ConditionFinding | undefined;
  const hasSucceeded = before?.reason === HEALTHY_REASON || before?.reason === "ServiceUnreachable";
  if (primaryProbe) return [describeResult(primaryProbe, service, hasSucceeded)];
  if (hasSucceeded && isStopRequested(cluster))
    return [unknown(HEALTHY_REASON, `Service ${service} has not been probed since the cluster was stopped.`)];
  if (!before || before.reason === "ProbeDisabled") return [];
  return [{ type: TYPE, status: before.status, reason: before.reason, message: before.message }];
}

function describeResult(result: MysqlProbeResult, service: string, hasSucceeded: boolean): ConditionFinding {
  if (result.isReachable) {
    const reached = `The controller's last probe through Service ${service} reached MySQL`;
    return trueCondition(
      TYPE,
      result.loginError === undefined
        ? `${reached}.`
        : `${reached}, but could not log in (${result.loginError}), so it is repeated less often.`,
    );
  }
  if (!hasSucceeded)
    return unknown(
      "NeverReached",
      `The controller has never reached MySQL through Service ${service} (${result.error}). This is expected if a NetworkPolicy excludes the controller. To admit it, see ${MANUAL}.`,
    );
  return falseCondition(
    TYPE,
    "ServiceUnreachable",
    `The members have a working primary, but the controller can no longer connect to it through Service ${service} (${result.error}), so clients probably cannot either. This causes no failover. Check NetworkPolicies, firewalls and kube-proxy, and switch over if only the primary's node is affected. If the controller is excluded on purpose, annotate the cluster with ${ANNOTATION.skipPrimaryProbe}=true.`,
  );
}
