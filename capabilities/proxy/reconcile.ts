/** Keeps a cluster's proxies. `<c>` is turned to them, and away, where the Services are made. */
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
import { budgetOf } from "./budget";
import { deploymentOf, podLabels } from "./deployment";
import type { Certificate, Proxy, ProxyKind } from "./kind";
import { kindOf } from "./kinds";

/**
 * They stay for so long after `<c>` has left them: names are cached for half a minute on the way, and by
 * some programs for longer.
 */
export const LINGER_MS = 120_000;

/** By "namespace/name": since when the proxies are not wanted, ms since 1970. */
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
  // The last one: while it is there, what came with it is looked for.
  await removeOwn(context, proxiesRef(name));
  turned.delete(key);
  return {};
}

/** What ProxySQL had to know; others check no passwords. */
async function forgetAccounts(context: Context): Promise<void> {
  const name = names.proxy(context.name);
  if (context.secrets.has(name)) await removeOwn(context, { apiVersion: "v1", kind: "Secret", name });
}

async function keep(context: Context, proxy: Proxy, kind: ProxyKind): Promise<Partial<Observed>> {
  const { cluster, clusterId, settings, applier, kube, namespace, name } = context;
  // Not as it was when the run began: a proxy that is turned on adds its name to the certificate.
  const tls = { apiVersion: "v1", kind: "Secret", namespace, name: names.tlsSecret(name) };
  const certificate = certificateIn(await kube.get<Secret>(tls));
  const wanted = deploymentOf({ cluster, clusterId, proxy, kind, certificate }, settings);
  const foreign = await applier.all([wanted, budgetOf(cluster)]);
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

/** Pure. */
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

/** Of the youngest pod: it has the present configuration. Pure. */
export function troubleOf(pods: readonly Pod[], proxy: Proxy, kind: ProxyKind): Trouble {
  const madeAt = ({ metadata }: Pod): string => String(metadata.creationTimestamp ?? "");
  const [youngest] = [...pods].sort((a, b) => madeAt(b).localeCompare(madeAt(a)));
  if (youngest === undefined) return {};
  const refused = kind.refusal((container) => lastWords(youngest, container), proxy);
  if (refused !== undefined) return { refused };
  const trouble = podTrouble(youngest);
  return trouble ? { trouble } : {};
}

/** Of a container, while that does not run. */
function lastWords({ status }: Pod, container: string): string {
  const own = status?.containerStatuses?.find(({ name }) => name === container);
  if (own === undefined || own.ready) return "";
  return (own.state?.terminated ?? own.lastState?.terminated)?.message ?? "";
}
