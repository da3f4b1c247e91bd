/**
 * The Pepr module: the webhooks beside the controller, which is handed the webhooks' rules, and the port on
 * which both say how they are. No logic.
 */
import { hears, serving, watches } from "./runtime-patches"; // First: it repairs what the other imports load.
import { existsSync, readFileSync } from "node:fs";
import { Log, PeprModule } from "pepr";
import { controllerCapability } from "./capabilities";
import { untilAnswered } from "./capabilities/installation/apiServerAnswers";
import { admissionTroubles, endOf, storeTroubles } from "./capabilities/installation/health";
import { MONITOR_PORT, Monitor } from "./capabilities/installation/monitor";
import { askOwnPort } from "./capabilities/installation/ownPort";
import { filesOf, webhookPort } from "./capabilities/installation/serving";
import { HttpKube } from "./kube/client";
import type { KubeObject } from "./kube/objects";
import { watchedNamespaces } from "./kube/scope";
import { WatchedLists } from "./kube/watchedLists";
import config from "./package.json";
import type { MySQLBackup } from "./api/kinds/mysqlbackup";
import type { MySQLCluster } from "./api/kinds/mysqlcluster";
import type { MySQLOperation } from "./api/kinds/mysqloperation";
import type { MySQLRestore } from "./api/kinds/mysqlrestore";
import { API_VERSION } from "./api/kinds/names";
import type { ApiObject } from "./api/kinds/object";
import { admission, asNeighbour, facts, knownFirst, sourceOf, validateCluster, WATCHED } from "./webhooks";
import { validateBackup } from "./webhooks/mysqlbackup/admission";
import { validateDatabase } from "./webhooks/mysqldatabase/admission";
import { validateUser } from "./webhooks/mysqluser/admission";
import { validateOperation } from "./webhooks/mysqloperation/validate";
import { validateRestore } from "./webhooks/mysqlrestore/admission";
import { AdmissionMetrics } from "./webhooks/metrics";
import { readImages } from "./api/mysql/images";
import { findNodeVersionProblem } from "./api/mysql/nodeVersion";
import { errorText } from "./api/kinds/errorText";

const CERTIFICATE_LOOK_MS = 500;

const monitor = new Monitor();
const isController = process.env["PEPR_WATCH_MODE"] === "true";
const log = Log.child({ component: isController ? "controller" : "admission" });
hears.serving = (event) => {
  if ("error" in event) log.error(event, "the webhooks' certificate cannot be served");
  else log.info({ until: endOf(event.certificate) }, "serves a renewed certificate");
};

// The controller must stop before it writes an unusable Node.js image into the pod templates.
const nodeProblem = isController && findNodeVersionProblem(readImages(process.env), process.versions.node);
if (nodeProblem) {
  if (nodeProblem.isFatal) throw new Error(nodeProblem.message);
  log.warn(nodeProblem.message);
}

const rules = {
  cluster: (one: MySQLCluster, previous?: MySQLCluster) => validateCluster(one, previous),
  operation: (one: MySQLOperation, cluster: MySQLCluster) => validateOperation(one, { cluster }),
  backup: (one: MySQLBackup, cluster: MySQLCluster) => validateBackup(one, cluster),
  restore: (one: MySQLRestore, cluster: MySQLCluster) => validateRestore(one, cluster),
  declared: { user: validateUser, database: validateDatabase },
};
/** Admission and the controller both mount the webhooks' private key, and no tenant can read it. */
const approvalKey = () => readFileSync(filesOf(process.env).key, "utf8");
facts.source = { ...sourceOf(() => HttpKube.fromEnvironment()), approvalKey };
const capabilities = [admission, controllerCapability(rules, { monitor, watches, approvalKey })];
/** It asks for its store as soon as it is made. */
const makePepr = () => new PeprModule(config, capabilities, { deferStart: true });
if (process.env["PEPR_MODE"] === "build") makePepr();
else start();

function start(): void {
  monitor.listen(MONITOR_PORT, (error) => log.error({ error: error.message }, "no probes, no metrics"));
  if (!isController) {
    monitor.ready(admissionReady);
    monitor.live(admissionAlive);
    watchNeighbours();
  }
  void startServer();
}

/** What admission compares a new account, database or backup with. */
function watchNeighbours(): void {
  const queries = WATCHED.map((kind) => ({
    ...{ apiVersion: API_VERSION, kind },
    trim: (object: KubeObject) => asNeighbour(object as ApiObject),
  }));
  const lists = new WatchedLists(HttpKube.fromEnvironment(), queries, {
    namespaces: watchedNamespaces(process.env),
    failed: ({ kind }, error) =>
      log.warn({ watch: kind, error: errorText(error) }, "watch lost; the API server is asked meanwhile"),
  });
  lists.start();
  facts.source = knownFirst((kind, namespace) => lists.list(kind, namespace), facts.source);
}

async function startServer(): Promise<void> {
  const { certificate, key } = filesOf(process.env);
  while (![certificate, key].every(existsSync))
    await new Promise((look) => setTimeout(look, CERTIFICATE_LOOK_MS));
  await untilAnswered(HttpKube.fromEnvironment(), (error) =>
    log.warn({ error: errorText(error) }, "waits for the API server"),
  );
  makePepr().start(webhookPort(process.env));
  const sinceMs = performance.now();
  monitor.live(async () =>
    storeTroubles({
      status: serving && (await askOwnPort(serving)),
      servedMs: performance.now() - sinceMs,
    }),
  );
  if (!serving || isController) return;
  const { certificate: served } = serving;
  const metrics = new AdmissionMetrics(() => (endOf(served())?.getTime() ?? 0) / 1_000);
  metrics.follow(serving.server);
  monitor.expose(metrics.registry);
}

/** It answers at all, whatever. */
async function admissionAlive() {
  const isUp = !serving || serving.draining() || (await askOwnPort(serving)) !== undefined;
  return isUp ? [] : ["the webhooks' port does not answer"];
}

async function admissionReady() {
  if (!serving) return ["waits for the webhooks' certificate, or for the API server"];
  const { certificate, draining } = serving;
  const status = await askOwnPort(serving);
  return admissionTroubles({ status, certificate: certificate(), draining: draining(), now: new Date() });
}
