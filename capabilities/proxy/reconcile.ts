/**
 * Reconciles a cluster's proxies. The Services reconciler decides whether the main Service routes to them.
 */
import { createHash, X509Certificate } from "node:crypto";
import { names } from "../../api/kinds/names";
import type { Pod, Secret } from "../../kube/objects";
import { CLIENTS_KEY, isOthers } from "../cluster/authorities";
import { podTrouble } from "../cluster/podTrouble";
import { valueOf } from "../cluster/secrets";
import type { Context } from "../run/context";
import { withForeign, type Observed } from "../run/observed";
import { removeOwn } from "../run/ownObject";
import { frontLeadsToProxies, proxiesRef, readProxies } from "../run/proxies";
import { buildProxyDisruptionBudget, deploymentOf, podLabels } from "./deployment";
import type { Certificate, Proxy, ProxyKind } from "./kind";
import { kindOf } from "./kinds";

/**
 * How long disabled proxies keep running after the main Service stops routing to them. DNS resolvers cache
 * names for 30 s, and some clients for longer.
 */
export const LINGER_MS = 120_000;

/** When each cluster's proxies were disabled, in Unix milliseconds, by "namespace/name". */
export type Turned = Map<string, number>;

export async function reconcileProxies(context: Context, turned: Turned): Promise<Partial<Observed>> {
  const { cluster, name, namespace, now } = context;
  const { proxy = {} } = cluster.spec;
  const kind = kindOf(proxy);
  const key = `${namespace}/${name}`;
  if (kind !== undefined) {
    turned.delete(key);
    return keep(context, proxy, kind);
  }
  if ((await readProxies(context)) === undefined) return {};
  const since = turned.get(key) ?? now.getTime();
  turned.set(key, since);
  if (now.getTime() - since < LINGER_MS) return {};
  await removeOwn(context, { apiVersion: "policy/v1", kind: "PodDisruptionBudget", name: names.proxy(name) });
  await forgetAccounts(context);
  // The Deployment is deleted last, because its presence is what triggers this cleanup.
  await removeOwn(context, proxiesRef(name));
  turned.delete(key);
  return {};
}

/** Only ProxySQL needs this Secret. The other proxies do not check passwords. */
async function forgetAccounts(context: Context): Promise<void> {
  const name = names.proxy(context.name);
  if (context.secrets.has(name)) await removeOwn(context, { apiVersion: "v1", kind: "Secret", name });
}

async function keep(context: Context, proxy: Proxy, kind: ProxyKind): Promise<Partial<Observed>> {
  const { cluster, clusterId, settings, applier, kube, namespace, name } = context;
  // Read the Secret again, because enabling a proxy adds a name to the certificate earlier in this reconcile.
  const tls = { apiVersion: "v1", kind: "Secret", namespace, name: names.tlsSecret(name) };
  const certificate = certificateIn(await kube.get<Secret>(tls));
  const wanted = deploymentOf({ cluster, clusterId, proxy, kind, certificate }, settings);
  const foreign = await applier.all([wanted, buildProxyDisruptionBudget(cluster)]);
  if (proxy.type !== "proxysql") await forgetAccounts(context);
  const stored = await readProxies(context);
  const pods = await kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels: podLabels(name) });
  return {
    proxies: {
      wanted: wanted.spec?.replicas ?? 0,
      ready: stored?.status?.readyReplicas ?? 0,
      areUsed: await frontLeadsToProxies(context),
      ...troubleOf(pods, proxy, kind),
    },
    ...withForeign(context, foreign),
  };
}

export function certificateIn(tls: Secret | undefined): Certificate {
  const read = valueOf(tls, "tls.crt") + valueOf(tls, "ca.crt");
  return {
    digest: createHash("sha256").update(read).digest("hex").slice(0, 16),
    isOthers: isOthers(tls) || valueOf(tls, CLIENTS_KEY) !== "",
    hasRsaKey: hasRsaKey(valueOf(tls, "tls.crt")),
  };
}

export function hasRsaKey(certificate: string): boolean {
  try {
    return new X509Certificate(certificate).publicKey.asymmetricKeyType === "rsa";
  } catch {
    return false;
  }
}

type Trouble = Pick<Observed["proxies"], "refused" | "trouble">;

/** Inspects only the newest pod, which has the current configuration. */
export function troubleOf(pods: readonly Pod[], proxy: Proxy, kind: ProxyKind): Trouble {
  const madeAt = ({ metadata }: Pod): string => String(metadata.creationTimestamp ?? "");
  const [youngest] = [...pods].sort((a, b) => madeAt(b).localeCompare(madeAt(a)));
  if (youngest === undefined) return {};
  const refused = kind.refusal((container) => lastWords(youngest, container), proxy);
  if (refused !== undefined) return { refused };
  const trouble = podTrouble(youngest);
  return trouble ? { trouble } : {};
}

/** Returns "" for a container that is ready. */
function lastWords({ status }: Pod, container: string): string {
  const own = status?.containerStatuses?.find(({ name }) => name === container);
  if (own === undefined || own.ready) return "";
  return (own.state?.terminated ?? own.lastState?.terminated)?.message ?? "";
}
