/** Starts the process as either the controller or an admission server, with its probes and metrics. */
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Log, type PeprModule } from "pepr";
import { errorText } from "../../api/kinds/errorText";
import { API_VERSION } from "../../api/kinds/names";
import type { ApiObject } from "../../api/kinds/object";
import { readImages } from "../../api/mysql/images";
import { findNodeVersionProblem } from "../../api/mysql/nodeVersion";
import { HttpKube } from "../../kube/client";
import type { KubeObject } from "../../kube/objects";
import { watchedNamespaces } from "../../kube/scope";
import { WatchedLists } from "../../kube/watchedLists";
import { hears, serving, watches } from "../../runtime-patches";
import { facts } from "../../webhooks";
import { sourceOf } from "../../webhooks/common/source";
import { asNeighbour, knownFirst, WATCHED } from "../../webhooks/common/watched";
import { AdmissionMetrics } from "../../webhooks/metrics";
import type { CapabilityDefinition } from "../capability";
import { untilAnswered } from "./apiServerAnswers";
import { admissionTroubles, endOf, storeTroubles } from "./health";
import { MONITOR_PORT, Monitor } from "./monitor";
import { askOwnPort } from "./ownPort";
import { isPeprBuild } from "./peprCapability";
import { filesOf, webhookPort } from "./serving";
import { startController } from "./startController";

const CERTIFICATE_POLL_MS = 500;

const isController = process.env["PEPR_WATCH_MODE"] === "true";
const log = Log.child({ component: isController ? "controller" : "admission" });

/** Admission and the controller both mount the webhooks' private key, and no tenant can read it. */
const approvalKey = () => readFileSync(filesOf(process.env).key, "utf8");

/**
 * `createModule` is not called until the API server responds, because Pepr requests its store only once, when
 * the module is constructed. During `pepr build`, nothing is started.
 */
export function startModule(
  capabilities: readonly CapabilityDefinition[],
  createModule: () => PeprModule,
): void {
  if (isPeprBuild()) return void createModule();
  if (isController) checkNodeVersion();
  hears.serving = (event) => {
    if ("error" in event) log.error(event, "failed to load the webhook certificate");
    else log.info({ until: endOf(event.certificate) }, "serving a renewed certificate");
  };
  facts.source = { ...sourceOf(() => HttpKube.fromEnvironment()), approvalKey };

  const monitor = new Monitor();
  // In development mode, one process has both roles.
  if (isController || process.env["PEPR_MODE"] === "dev")
    startController(capabilities, {
      log: Log.child({ component: "controller" }),
      monitor,
      board: watches,
      approvalKey,
    });
  monitor.listen(MONITOR_PORT, (error) =>
    log.error({ error: error.message }, "failed to serve probes and metrics"),
  );
  if (!isController) {
    monitor.ready(checkAdmissionReadiness);
    monitor.live(checkAdmissionLiveness);
    startAdmissionCache();
  }
  void startPeprServer(createModule, monitor);
}

/** The controller must stop before it writes an unusable Node.js image into the pod templates. */
function checkNodeVersion(): void {
  const problem = findNodeVersionProblem(readImages(process.env), process.versions.node);
  if (problem?.isFatal) throw new Error(problem.message);
  if (problem) log.warn(problem.message);
}

/** Caches the existing objects with which admission compares a new user, database or backup. */
function startAdmissionCache(): void {
  const queries = WATCHED.map((kind) => ({
    apiVersion: API_VERSION,
    kind,
    trim: (object: KubeObject) => asNeighbour(object as ApiObject),
  }));
  const lists = new WatchedLists(HttpKube.fromEnvironment(), queries, {
    namespaces: watchedNamespaces(process.env),
    failed: ({ kind }, error) =>
      log.warn(
        { watch: kind, error: errorText(error) },
        "watch lost; querying the API server until it reconnects",
      ),
  });
  lists.start();
  facts.source = knownFirst((kind, namespace) => lists.list(kind, namespace), facts.source);
}

async function startPeprServer(createModule: () => PeprModule, monitor: Monitor): Promise<void> {
  const { certificate, key } = filesOf(process.env);
  while (![certificate, key].every(existsSync)) await sleep(CERTIFICATE_POLL_MS);
  await untilAnswered(HttpKube.fromEnvironment(), (error) =>
    log.warn({ error: errorText(error) }, "waiting for the API server"),
  );
  createModule().start(webhookPort(process.env));
  const startedMs = performance.now();
  monitor.live(async () =>
    storeTroubles({
      status: serving && (await askOwnPort(serving)),
      servedMs: performance.now() - startedMs,
    }),
  );
  if (!serving || isController) return;
  const { certificate: getCertificate } = serving;
  const metrics = new AdmissionMetrics(() => (endOf(getCertificate())?.getTime() ?? 0) / 1_000);
  metrics.follow(serving.server);
  monitor.expose(metrics.registry);
}

/** Passes on any HTTP response from the webhook port, and while the server is starting or draining. */
async function checkAdmissionLiveness() {
  const isUp = !serving || serving.draining() || (await askOwnPort(serving)) !== undefined;
  return isUp ? [] : ["the webhook port is not responding"];
}

async function checkAdmissionReadiness() {
  if (!serving) return ["waiting for the webhook certificate or the API server"];
  const { certificate, draining } = serving;
  const status = await askOwnPort(serving);
  return admissionTroubles({ status, certificate: certificate(), draining: draining(), now: new Date() });
}
