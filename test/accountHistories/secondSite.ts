/**
 * Ends a group of histories with the loss of its site. A remote replica cluster is made from a backup and an old link
 * Secret, follows further steps, and is promoted by force. The MySQLUsers of every second history are not updated there.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ANNOTATION, buildClusterLabels, LABEL } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { deriveLoginKey } from "../../api/mysql/linkAccount";
import { SITE_PHASE, WRITER_ACTION } from "../../api/wire/site";
import type { AccountResource } from "../../capabilities/accounts/users/resources";
import type { KubeObject, Secret } from "../../lib/kube/objects";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../kit/backup/backupJob";
import { reconcileClusterLogins } from "../kit/controller/siteController";
import { initialiseCluster, startRelaxedCluster } from "../kit/loopback/steps";
import { LoopbackAccountsController } from "../kit/process/accountsController";
import { TEST_MYSQL_ACCOUNTS, type LoopbackCluster, type LoopbackInstance } from "../kit/process/cluster";
import { createLoopbackAgentClient } from "../kit/process/controllerAgents";
import { acceptsLogin, mountLoginSecrets } from "../kit/process/mountedLogins";
import { SITE_CLUSTER_IDS, SITE_WAIT_TIMEOUT_MS, TwoSiteHarness } from "../kit/process/twoSites";
import { waitFor } from "../kit/waits";
import { checkSecondSiteAccess } from "./checkSecondSite";
import type { History } from "./history";
import { CLUSTER_NAMESPACE } from "./model/steps";
import type { SharedCluster } from "./sharedCluster";

/** Keeps the second site's addresses apart from those of every lane. */
const SUBNET_OFFSET = 10;
const STEPS = 3;
const LOGIN_SECRETS = ["app", "root"] as const;

type Login = readonly [user: string, password: string];
type RunAll = (what: string, work: (history: History) => Promise<void>) => Promise<void>;

interface Site {
  readonly cluster: LoopbackCluster;
  readonly primary: LoopbackInstance;
  readonly controller: LoopbackAccountsController;
}

const isLagging = ({ seed }: History): boolean => seed % 2 === 0;

export async function loseSite(
  shared: SharedCluster,
  histories: readonly History[],
  runAll: RunAll,
): Promise<void> {
  const sites = new TwoSiteHarness((shared.cluster.options.subnet ?? 0) + SUBNET_OFFSET);
  let controller: LoopbackAccountsController | undefined;
  try {
    await useClusterReconcile(shared, SITE_CLUSTER_IDS.b);
    const replaced = await replaceLogins(shared, { app: "edit", root: "edit" });
    const cluster = await startReplicaCluster(sites, shared);
    controller = new LoopbackAccountsController(cluster);
    controller.clockSkewMs = shared.controller.clockSkewMs;
    const second = { cluster, controller, primary: await sites.leader("b") };
    await useClusterReconcile(second, shared.cluster.intent.clusterId);
    copyManifests(shared, second, []);
    await waitUntilCompared(second, (status) => status !== undefined);
    await checkLogins(second, { current: readLogins(shared), replaced });

    await runAll("steps with a second site", (history) => history.runSteps(STEPS));
    replaced.push(...(await replaceLogins(shared, { app: "compromise", root: "edit" })));
    const lagging = histories
      .filter(isLagging)
      .flatMap((one) => one.expected.state.users.map(({ name }) => name));
    copyManifests(shared, second, lagging);
    await shared.sync();
    const [{ executed } = {}] = await shared.primary.sql("SELECT @@global.gtid_executed executed");
    await second.primary.sql(`DO WAIT_FOR_EXECUTED_GTID_SET('${executed}', 120)`);
    const { certificate: cert, key } = await cluster.authority.issue(["client"], []);
    const check = (history: History, mayLack: boolean) =>
      checkSecondSiteAccess(history.expected, {
        primary: second.primary,
        certificate: { cert, key },
        mayLack,
      });
    const logins = { current: readLogins(shared), replaced };
    await checkLogins(second, logins);
    await runAll("the second site", (history) => check(history, false));

    await promoteByForce(sites, second);
    await checkLogins(second, logins);
    await waitForSecrets(second, logins.current);
    await replaceLogins(second, { app: "edit", root: "compromise" });
    await runAll("the promoted site", (history) => check(history, isLagging(history)));
  } finally {
    await controller?.close();
    await sites.stopLink("b");
    await sites.clusters.b?.close();
  }
}

/** Puts the mounted logins into Secrets, and lets the controller's own reconcilers manage them. */
async function useClusterReconcile({ cluster, controller, primary }: Site, peerId: string): Promise<void> {
  const { kube } = controller;
  const readMounted = (secret: string, key: string) =>
    readFile(join(cluster.directory, "secrets", secret, key), "utf8");
  for (const secret of LOGIN_SECRETS) {
    const name = `shop-${secret}`;
    const [username, password] = [
      await readMounted(secret, "username"),
      await readMounted(secret, "password"),
    ];
    controller.putSecret(name, { username, password, ...(secret === "app" && { database: "app" }) });
    kube.update(findSecret(controller, name), { metadata: { labels: buildClusterLabels("shop", "secret") } });
  }
  const { system } = TEST_MYSQL_ACCOUNTS;
  controller.editSecret("shop-system", { ...system, "repl-password": system.password });
  controller.putSecret("link", { "login-key": deriveLoginKey(system.password) ?? "" });
  const options = {
    agents: createLoopbackAgentClient(cluster),
    clusterId: cluster.intent.clusterId,
    peerId,
    readLeader: () => primary.status(),
    now: () => controller.now(),
  };
  controller.clusterSpec = { replicaOf: { clusterId: peerId, secretName: "link" } };
  controller.changeCluster(findCluster(controller).spec);
  controller.reconcileCluster = (registry) => reconcileClusterLogins(kube, registry, options);
}

const findSecret = ({ kube }: LoopbackAccountsController, name: string): Secret =>
  kube.find<Secret>(`Secret ${CLUSTER_NAMESPACE}/${name}`)!;

const findCluster = ({ kube }: LoopbackAccountsController): MySQLCluster =>
  kube.find<MySQLCluster>(`MySQLCluster ${CLUSTER_NAMESPACE}/shop`)!;

const readLogins = ({ controller }: Site): Login[] =>
  LOGIN_SECRETS.map((secret) => {
    const { username = "", password = "" } = controller.readSecret(`shop-${secret}`) ?? {};
    return [username, password];
  });

/** Returns the former logins, once only the new ones work. */
async function replaceLogins(
  site: Site,
  ways: Readonly<Record<(typeof LOGIN_SECRETS)[number], "edit" | "compromise">>,
): Promise<Login[]> {
  const { cluster, controller } = site;
  const replaced = readLogins(site);
  for (const secret of LOGIN_SECRETS) {
    const [name, now] = [`shop-${secret}`, controller.now()];
    const annotations = { [ANNOTATION.compromised]: now.toISOString() };
    if (ways[secret] === "edit") controller.editSecret(name, { password: `${secret}-${now.getTime()}` });
    else controller.kube.update(findSecret(controller, name), { metadata: { annotations } });
  }
  await waitFor("new passwords", { deadlineMs: SITE_WAIT_TIMEOUT_MS }, () =>
    readLogins(site).some((login, at) => login.join() === replaced[at]?.join())
      ? "unchanged"
      : { value: true },
  );
  await mountLoginSecrets(cluster, (name, key) => controller.readSecret(name)?.[key] ?? "");
  await checkLogins(site, { current: readLogins(site), replaced });
  return replaced;
}

async function checkLogins(
  { primary }: Site,
  { current, replaced }: { readonly current: readonly Login[]; readonly replaced: readonly Login[] },
): Promise<void> {
  await waitFor(
    `the built-in accounts on ${primary.host}`,
    { deadlineMs: 60_000, intervalMs: 500 },
    async () => {
      const problems: string[] = [];
      for (const login of [...current, ...replaced])
        if ((await acceptsLogin(primary, ...login)) !== current.includes(login))
          problems.push(
            current.includes(login) ? `${login[0]} is refused` : `a replaced password of ${login[0]} works`,
          );
      return problems.join("; ") || { value: true };
    },
  );
}

const waitForSecrets = (site: Site, current: readonly Login[]): Promise<unknown> =>
  waitFor("the Secrets of the promoted site", { deadlineMs: 30_000 }, () =>
    readLogins(site).join() === current.join() ? { value: true } : "they do not have the current logins",
  );

/** The new cluster's Secrets have the harness's first passwords. */
async function startReplicaCluster(
  sites: TwoSiteHarness,
  { cluster, primary }: Site,
): Promise<LoopbackCluster> {
  const store = getDirectoryStore(cluster);
  const backup = prepareBackupJobConfig(cluster, primary, { store, uid: "22222222" });
  const data = join(cluster.directory, "second-site");
  const restore = prepareRestoreJobConfig(cluster, { store, path: backup.path, data, follows: true });
  for (const [command, config] of Object.entries({ backup, restore })) {
    const { code, result } = await startBackupJobProcess(cluster.directory, command, config).exit;
    if (code !== 0) throw new Error(`the ${command} for the second site failed: ${result.error}`);
  }
  const { subnet = 0, config, timing } = cluster.options;
  sites.clusters.a = cluster;
  sites.clusters.b = await startRelaxedCluster({
    members: 1,
    subnet: subnet + SUBNET_OFFSET,
    config,
    timing,
    usesCachedData: false,
    restoredVolume: data,
    clusterId: SITE_CLUSTER_IDS.b,
    site: { ...sites.getSourceSettings("b"), clusterId: cluster.intent.clusterId, begins: true },
  });
  await initialiseCluster(sites.clusters.b, SITE_WAIT_TIMEOUT_MS);
  await sites.link("b");
  await sites.waitUntilCaughtUp("b");
  return sites.clusters.b;
}

const listResources = ({ controller }: Site): AccountResource[] =>
  ["MySQLUser", "MySQLDatabase"].flatMap((kind) => controller.kube.all<AccountResource>(kind));

const getKey = ({ kind, metadata }: KubeObject): string => `${kind} ${metadata.namespace}/${metadata.name}`;

/** Acts as GitOps, except for the users that are named in `lagging`. */
function copyManifests(from: Site, to: Site, lagging: readonly string[]): void {
  const { kube } = to.controller;
  const { allowedNamespaces, trustedNamespaces } = findCluster(from.controller).spec;
  to.controller.changeCluster({ allowedNamespaces, trustedNamespaces });
  const isCopied = ({ metadata }: KubeObject): boolean =>
    !lagging.includes(metadata.labels?.[LABEL.user] ?? metadata.name);
  const wanted = listResources(from).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  for (const stored of listResources(to).filter(isCopied))
    if (!wanted.some((one) => getKey(one) === getKey(stored))) kube.remove(stored);
  const supplied = from.controller.kube
    .all("Secret")
    .filter(({ metadata }) => metadata.name.endsWith("-own"));
  for (const { metadata, ...object } of [...supplied, ...wanted].filter(isCopied)) {
    const { name, namespace, labels, annotations, finalizers } = metadata;
    const stored = kube.find<AccountResource>(getKey({ ...object, metadata }));
    const copy = { ...stored?.metadata, name, namespace, labels, annotations, finalizers };
    kube.put({ ...object, metadata: copy, status: stored?.status } as KubeObject);
  }
}

const waitUntilCompared = (
  site: Site,
  isDone: (status: AccountResource["status"]) => boolean,
): Promise<unknown> =>
  waitFor("the resources of the second site", { deadlineMs: SITE_WAIT_TIMEOUT_MS }, () => {
    const pending = listResources(site).filter(({ status }) => !isDone(status));
    return pending.map(getKey).join(", ") || { value: true };
  });

/** Returns when the promoted site has applied its Secrets and resources. */
async function promoteByForce(sites: TwoSiteHarness, site: Site): Promise<void> {
  await sites.stopLink("b");
  const epoch = (await sites.waitForStatus("b", () => true)).epoch + 1;
  const promote = () => sites.createSiteClient("b").order({ do: WRITER_ACTION.forcePromotion, epoch });
  await sites.waitForStatus("b", ({ phase }) => phase === SITE_PHASE.writer, promote);
  // A rejected resource is not compared again.
  await waitUntilCompared(
    site,
    (status) =>
      status?.replicatedFrom === undefined ||
      status.phase === "Failed" ||
      status.conditions?.[0]?.reason === "NotAdmitted",
  );
  for (const marker of ["promoted", "settled"]) {
    site.controller.applyUser(marker);
    await site.controller.waitUntilReady("MySQLUser", marker);
  }
}
