/**
 * Tests the webhooks with a dry run of a MySQLCluster, and diagnoses any failure. Used by `porpoise doctor`
 * and at the end of each installation.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { LABEL } from "../../../api/kinds/labels";
import { HttpKube } from "../../../kube/client";
import type { KubeObject } from "../../../kube/objects";
import { MODULE, NAMESPACE, WEBHOOK_PORT, WEBHOOK_PORT_NAME } from "../../../scripts/install/manifest";
import {
  obstacleOf,
  type Obstacle,
  type Policy,
  type Refusal,
  type Sight,
} from "../../../scripts/install/obstacles";
import { KubeError } from "../../../kube/port";
import type { Say } from "./apply";

/** A new Service may not route to its pods yet, and the API server waits 10 s for a webhook. */
const LIMIT_MS = 60_000;
const PAUSE_MS = 1_000;

export type Patient = Pick<HttpKube, "get" | "list" | "tryOut">;

/** Retries until the dry run passes. Returns the problem that remains after `limitMs`, if any. */
export async function examine(kube: Patient, say: Say, limitMs = LIMIT_MS): Promise<Obstacle | undefined> {
  const untilMs = Date.now() + limitMs;
  const namespace = await watchedNamespace(kube);
  for (let said = ""; ;) {
    const refusal = await tryCluster(kube, namespace);
    if (refusal === undefined) return undefined;
    const obstacle = obstacleOf(refusal, await look(kube));
    if (!obstacle.isOurs || Date.now() > untilMs) return obstacle;
    if (obstacle.what !== said) say(`waiting for the webhooks: ${obstacle.what}`);
    said = obstacle.what;
    await sleep(PAUSE_MS);
  }
}

/** Submits a minimal MySQLCluster and returns the error, if any. */
async function tryCluster(kube: Patient, namespace: string): Promise<Refusal | undefined> {
  const metadata = { name: "porpoise-dry-run", namespace };
  try {
    const made = await kube.tryOut<KubeObject>({
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLCluster",
      metadata,
    });
    // Only the mutating webhook sets this label. A schema default could not.
    if (made.metadata.labels?.[LABEL.cluster] === metadata.name) return undefined;
    return {
      status: 0,
      reason: "the API server did not call the admission webhooks; check that Porpoise is installed",
    };
  } catch (error) {
    if (error instanceof KubeError) return error;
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
async function watchedNamespace(kube: Patient): Promise<string> {
  const apiVersion = "admissionregistration.k8s.io/v1";
  const ref = { apiVersion, kind: "ValidatingWebhookConfiguration", name: MODULE };
  const found = await kube.get<Configuration>(ref).catch(unread);
  const [chosen] = found?.webhooks?.[0]?.namespaceSelector?.matchExpressions ?? [];
  return (chosen?.operator === "In" ? chosen.values?.[0] : undefined) ?? "default";
}

interface Slice extends KubeObject {
  readonly endpoints?: readonly { readonly conditions?: { readonly ready?: boolean } }[];
  readonly ports?: readonly { readonly name?: string; readonly port?: number }[];
}

async function look(kube: Patient): Promise<Sight> {
  const here = { namespace: NAMESPACE };
  const labels = { "kubernetes.io/service-name": MODULE };
  const slices = await kube
    .list<Slice>({ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", ...here, labels })
    .catch(unread);
  const policies = await kube
    .list<KubeObject & Policy>({ apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", ...here })
    .catch(unread);
  const ports = (slices ?? []).flatMap((slice) => slice.ports ?? []);
  const ready = slices
    ?.flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  return {
    port: ports.find(({ name }) => name === WEBHOOK_PORT_NAME)?.port ?? WEBHOOK_PORT,
    ...(ready !== undefined && { ready: ready.length }),
    policies: policies ?? [],
  };
}

/** An object that cannot be read only makes the diagnosis less specific. */
function unread(error: unknown): undefined {
  if (!(error instanceof KubeError)) throw error;
}
