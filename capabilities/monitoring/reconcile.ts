/** Reconciles the exporter Deployment, its accounts, the Prometheus objects and the dashboards. */
import { MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { LABEL } from "../../api/kinds/labels";
import { API_VERSION, names } from "../../api/kinds/names";
import type { ForeignObject } from "../../kube/foreign";
import type { KubeObject, Pod, Ref, Secret } from "../../kube/objects";
import { isOthers } from "../cluster/authorities";
import { isStopped } from "../cluster/cluster";
import type { Context } from "../run/context";
import { withForeign, type Observed } from "../run/observed";
import { readOwn, removeOwn } from "../run/ownObject";
import { accountsOf, secretOf } from "./account";
import { dashboardMap } from "./dashboard";
import { COMPONENT, deploymentOf, type Deployment } from "./deployment";
import type { Monitoring } from "./exporter";
import { hindranceOf } from "./hindrance";
import { OPERATOR, podMonitor, prometheusRule } from "./prometheus";
import type { Unwatched } from "./unwatched";

const ownDeployment = (c: string) => ({ apiVersion: "apps/v1", kind: "Deployment", name: names.exporter(c) });

const dashboardRef = (c: string) => ({ apiVersion: "v1", kind: "ConfigMap", name: names.dashboard(c) });

const operatorRef = ({ name, namespace }: Context, kind: "PodMonitor" | "PrometheusRule"): Ref => ({
  apiVersion: OPERATOR,
  kind,
  namespace,
  name: names.monitor(name),
});

const accountRefs = ({ name, namespace }: Context): readonly Ref[] =>
  [names.exporter(name), names.queries(name)].map((account) => ({
    apiVersion: API_VERSION,
    kind: MYSQLUSER_KIND,
    namespace,
    name: account,
  }));

export async function reconcileMonitoring(
  context: Context,
  unwatched: Unwatched,
): Promise<Partial<Observed>> {
  const { monitoring: wanted } = context.cluster.spec;
  const stored = await readOwn<Deployment>(context, ownDeployment(context.name));
  if (wanted !== undefined && wanted.enabled !== false) return keep(context, { wanted, stored, unwatched });
  if (!stored) return {};
  const refs = [
    ...accountRefs(context),
    operatorRef(context, "PodMonitor"),
    operatorRef(context, "PrometheusRule"),
  ];
  // The Deployment is deleted last, because its presence is what triggers this cleanup.
  await removeAll(context, refs, unwatched);
  await removeOwn(context, dashboardRef(context.name));
  await removeOwn(context, ownDeployment(context.name));
  unwatched.forget(refs);
  return {};
}

const removeAll = (context: Context, refs: readonly Ref[], unwatched: Unwatched): Promise<unknown> =>
  Promise.all(refs.map((ref) => unwatched.remove(context, ref)));

interface Wish {
  readonly wanted: Monitoring;
  readonly stored: Deployment | undefined;
  readonly unwatched: Unwatched;
}

async function keep(context: Context, { wanted, stored, unwatched }: Wish): Promise<Partial<Observed>> {
  const { applier, cluster, name, secrets, settings } = context;
  const isCertified = isOthers(secrets.get(names.tlsSecret(name)));
  const accounts = accountsOf({ cluster, wanted, isCertified });
  const { foreign } = await keepAccounts(context, accounts, unwatched);
  const told = await tellPrometheus(context, wanted, unwatched);
  const lacking = await secretsLacking(context, accounts, stored);
  const isReady = !isStopped(cluster) && lacking.length === 0;
  const input = { cluster, wanted, isCertified, isAnnotated: told.isAnnotated, isReady };
  const hasDashboard = wanted.dashboard?.enabled !== false;
  if (!hasDashboard) await removeOwn(context, dashboardRef(name));
  const dashboards = hasDashboard ? [dashboardMap(cluster, wanted.dashboard ?? {})] : [];
  const others = await applier.all([deploymentOf(input, settings), ...dashboards]);
  return {
    monitoring: isStopped(cluster) ? {} : await waitsFor(context, { stored, lacking }),
    ...withForeign(context, [...foreign, ...told.foreign, ...others]),
  };
}

interface Awaited {
  readonly stored: Deployment | undefined;
  readonly lacking: readonly string[];
}

async function waitsFor(
  { kube, name, namespace, now }: Context,
  { stored, lacking }: Awaited,
): Promise<Observed["monitoring"]> {
  if (lacking.length > 0) return { waitsFor: `Secret ${lacking.join(" and Secret ")} to be created` };
  if (stored === undefined) return {};
  const labels = { [LABEL.cluster]: name, [LABEL.component]: COMPONENT };
  const pods = await kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  const present = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const hindrance = hindranceOf(stored, present, now);
  return hindrance === undefined ? {} : { waitsFor: hindrance, isStuck: true };
}

interface Told {
  readonly foreign: readonly ForeignObject[];
  /** True if the Prometheus Operator is not installed, so the pod needs scrape annotations. */
  readonly isAnnotated: boolean;
}

/** A stopped cluster gets no alerting rules. */
async function tellPrometheus(context: Context, wanted: Monitoring, unwatched: Unwatched): Promise<Told> {
  const { cluster } = context;
  const { podMonitor: asked = {}, alerts = {} } = wanted;
  const objects = [
    ...(asked.enabled === false ? [] : [podMonitor(cluster, asked)]),
    ...(alerts.enabled === false || isStopped(cluster) ? [] : [prometheusRule(cluster, alerts)]),
  ];
  const surplus = (["PodMonitor", "PrometheusRule"] as const).filter(
    (kind) => !objects.some((object) => object.kind === kind),
  );
  const kept = await Promise.all(objects.map((object) => unwatched.keep(context, object)));
  await removeAll(
    context,
    surplus.map((kind) => operatorRef(context, kind)),
    unwatched,
  );
  const isAnnotated = objects.some(({ kind }, at) => kind === "PodMonitor" && kept[at]?.isAbsent === true);
  return { foreign: kept.flatMap(({ foreign }) => foreign), isAnnotated };
}

/** Applies the desired accounts and deletes the other monitoring accounts. */
async function keepAccounts(
  context: Context,
  accounts: readonly KubeObject[],
  unwatched: Unwatched,
): Promise<{ readonly foreign: readonly ForeignObject[] }> {
  const wanted = accounts.map(({ metadata }) => metadata.name);
  const surplus = accountRefs(context).filter(({ name }) => !wanted.includes(name));
  const kept = await Promise.all(accounts.map((account) => unwatched.keep(context, account)));
  await removeAll(context, surplus, unwatched);
  return { foreign: kept.flatMap(({ foreign }) => foreign) };
}

/**
 * A pod created before its Secrets would wait minutes for the kubelet to retry. Secrets that the pod already
 * mounts are not checked again, because their MySQLUsers maintain them.
 */
async function secretsLacking(
  { kube, namespace }: Context,
  accounts: readonly KubeObject[],
  stored: Deployment | undefined,
): Promise<readonly string[]> {
  const mounted = stored?.spec?.replicas === 1 ? secretsIn(stored) : [];
  const wanted = accounts.map(({ metadata }) => secretOf(metadata.name));
  const unknown = wanted.filter((secret) => !mounted.includes(secret));
  const found = await Promise.all(
    unknown.map((name) => kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name })),
  );
  return unknown.filter((_, at) => found[at] === undefined);
}

const secretsIn = ({ spec }: Deployment): readonly string[] =>
  (spec?.template.spec?.volumes ?? []).flatMap(({ secret }) => secret?.secretName ?? []);
