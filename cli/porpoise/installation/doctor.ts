/**
 * Tests the webhooks with a dry run of a MySQLCluster, and diagnoses any failure. Used by `porpoise doctor`
 * and at the end of each installation.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { LABEL } from "../../../api/kinds/labels";
import { isPolicyDenial } from "../../../api/policy/namespacePolicy";
import { HttpKubeClient } from "../../../lib/kube/client";
import type { KubeObject } from "../../../lib/kube/objects";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  DEFAULT_WEBHOOK_PORT,
  WEBHOOK_PORT_NAME,
} from "../../install/manifest";
import {
  diagnoseWebhookFailure,
  type WebhookDiagnosis,
  type ObservedNetworkPolicy,
  type ApiServerRejection,
  type WebhookNetworkState,
} from "../../install/diagnoseWebhooks";
import { KubeError } from "../../../lib/kube/port";
import type { ProgressPrinter } from "./apply";

/** A new Service may not route to its pods yet, and the API server waits 10 s for a webhook. */
const TIMEOUT_MS = 60_000;
const RETRY_DELAY_MS = 1_000;

export type WebhookProbeClient = Pick<HttpKubeClient, "get" | "list" | "dryRunCreate">;

/** Retries until the dry run passes. Returns the problem that remains after `limitMs`, if any. */
export async function diagnoseWebhooks(
  kube: WebhookProbeClient,
  print: ProgressPrinter,
  limitMs = TIMEOUT_MS,
): Promise<WebhookDiagnosis | undefined> {
  const untilMs = Date.now() + limitMs;
  const namespace = await findWatchedNamespace(kube);
  for (let lastMessage = ""; ;) {
    const refusal = await dryRunTestCluster(kube, namespace);
    if (refusal === undefined) return undefined;
    const diagnosis = diagnoseWebhookFailure(refusal, await inspectWebhookNetwork(kube));
    if (!diagnosis.reachedPorpoise || Date.now() > untilMs) return diagnosis;
    if (diagnosis.problem !== lastMessage) print(`waiting for the webhooks: ${diagnosis.problem}`);
    lastMessage = diagnosis.problem;
    await sleep(RETRY_DELAY_MS);
  }
}

/** Submits a minimal MySQLCluster and returns the error, if any. */
async function dryRunTestCluster(
  kube: WebhookProbeClient,
  namespace: string,
): Promise<ApiServerRejection | undefined> {
  const metadata = { name: "porpoise-dry-run", namespace };
  try {
    const created = await kube.dryRunCreate<KubeObject>({
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLCluster",
      metadata,
    });
    // Only the mutating webhook sets this label. A schema default could not.
    if (created.metadata.labels?.[LABEL.cluster] === metadata.name) return undefined;
    return {
      status: 0,
      reason: "the API server did not call the admission webhooks; check that Porpoise is installed",
    };
  } catch (error) {
    // A denial by the production policy also shows that the webhooks work.
    if (error instanceof KubeError) return isPolicyDenial(error.reason) ? undefined : error;
    throw error;
  }
}

interface Configuration extends KubeObject {
  readonly webhooks?: readonly {
    readonly namespaceSelector?: {
      readonly matchExpressions?: readonly {
        readonly operator: string;
        readonly values?: readonly string[];
      }[];
    };
  }[];
}

/** A namespace that Porpoise watches: the webhooks are called there. */
async function findWatchedNamespace(kube: WebhookProbeClient): Promise<string> {
  const apiVersion = "admissionregistration.k8s.io/v1";
  const ref = { apiVersion, kind: "ValidatingWebhookConfiguration", name: PEPR_MODULE_NAME };
  const found = await kube.get<Configuration>(ref).catch(ignoreKubeError);
  const [chosen] = found?.webhooks?.[0]?.namespaceSelector?.matchExpressions ?? [];
  return (chosen?.operator === "In" ? chosen.values?.[0] : undefined) ?? "default";
}

interface Slice extends KubeObject {
  readonly endpoints?: readonly { readonly conditions?: { readonly ready?: boolean } }[];
  readonly ports?: readonly { readonly name?: string; readonly port?: number }[];
}

async function inspectWebhookNetwork(kube: WebhookProbeClient): Promise<WebhookNetworkState> {
  const here = { namespace: OPERATOR_NAMESPACE };
  const labels = { "kubernetes.io/service-name": PEPR_MODULE_NAME };
  const slices = await kube
    .list<Slice>({ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", ...here, labels })
    .catch(ignoreKubeError);
  const policies = await kube
    .list<KubeObject & ObservedNetworkPolicy>({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      ...here,
    })
    .catch(ignoreKubeError);
  const ports = (slices ?? []).flatMap((slice) => slice.ports ?? []);
  const ready = slices
    ?.flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  return {
    port: ports.find(({ name }) => name === WEBHOOK_PORT_NAME)?.port ?? DEFAULT_WEBHOOK_PORT,
    ...(ready !== undefined && { readyPods: ready.length }),
    policies: policies ?? [],
  };
}

/** An object that cannot be read only makes the diagnosis less specific. */
function ignoreKubeError(error: unknown): undefined {
  if (!(error instanceof KubeError)) throw error;
}
