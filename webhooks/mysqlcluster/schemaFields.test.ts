import { readFileSync } from "node:fs";
import path from "node:path";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import { hasSpecValueChanged } from "../../api/plan/diff";
import { getCrdSchema, type CrdManifest, type CrdSchema } from "../../scripts/generate/schema";

const ROOT = path.join(__dirname, "../..");
const crd = load(readFileSync(path.join(ROOT, "crds/mysqlcluster.yaml"), "utf8")) as CrdManifest;
const schema = getCrdSchema(crd).properties?.["spec"] ?? {};

/**
 * Maps each implemented field to the file that reads it and to a snippet of that file. A path covers its
 * children only if the whole value is passed on to Kubernetes or MySQL.
 */
const INSTANCE = "capabilities/scaling/instances/pod.ts";
const POD = "capabilities/core/cluster/pods/pod.ts";
const sourceAt = (at: string): Record<string, readonly [string, string]> => ({
  [`${at}.cluster`]: ["capabilities/core/lookups/sourceCluster.ts", "cluster: name"],
  [`${at}.namespace`]: ["capabilities/core/lookups/sourceCluster.ts", "namespace = metadata.namespace"],
  [`${at}.endpoints[].host`]: ["api/kinds/externalSource.ts", "{ host, port = 3306 }"],
  [`${at}.endpoints[].port`]: ["api/kinds/externalSource.ts", "{ host, port = 3306 }"],
  [`${at}.endpoints[].weight`]: ["api/kinds/externalSource.ts", "b.weight"],
  [`${at}.secretName`]: ["capabilities/core/lookups/externalSource.ts", "name: secretName"],
  [`${at}.tls.mode`]: ["capabilities/core/lookups/externalSource.ts", "mode: tlsMode"],
  [`${at}.tls.verify`]: ["workloads/migration/sourceTls.ts", 'verify === "identity"'],
  [`${at}.tls.caSecretName`]: ["capabilities/core/lookups/externalSource.ts", "name: caSecretName"],
  [`${at}.databases`]: ["workloads/migration/databaseFilter.ts", "databases?.includes"],
  [`${at}.users`]: ["workloads/migration/accounts.ts", "destination.users"],
  [`${at}.exclude`]: ["api/kinds/migrationExclusions.ts", "exclude?.[field]"],
  [`${at}.checkOnly`]: ["capabilities/backup/bootstrap/init.ts", "source.checkOnly"],
});
const FIELD_READERS: Readonly<Record<string, readonly [file: string, word: string]>> = {
  instances: ["api/kinds/members.ts", "instances"],
  skipOrdinals: ["api/kinds/mysqlcluster.ts", "skipOrdinals"],
  serverIdBase: ["api/mysql/serverId.ts", "serverIdBase"],
  "overrides[].ordinals": ["api/plan/groups.ts", "ordinals.includes(ordinal)"],
  "overrides[].weight": ["api/plan/groups.ts", "?.weight"],
  "overrides[].storage": ["api/plan/groups.ts", "storage: { ...spec.storage, ..."],
  "overrides[].resources": ["api/plan/groups.ts", "?.resources === undefined"],
  "logs.error": ["api/plan/logs.ts", "logs?.error"],
  "logs.slow.enabled": ["api/plan/logs.ts", "logs.slow.enabled"],
  "logs.binary.maxSize": ["capabilities/core/cluster/binlogPurge.ts", "logs?.binary?.maxSize"],
  "logs.slow.over": ["api/plan/logs.ts", "logs?.slow?.over"],
  "logs.general": ["api/plan/logs.ts", "logs?.general"],
  "logs.audit": ["api/plan/logs.ts", "logs?.audit"],
  "logs.auditUsers": ["api/plan/logs.ts", "logs?.auditUsers"],
  "logs.values": ["api/plan/logs.ts", "logs?.values"],
  "logs.format": ["api/plan/logs.ts", "logs?.format"],
  readOnly: ["capabilities/core/cluster/intent.ts", "readOnly"],
  topology: ["capabilities/core/cluster/intent.ts", "topology"],
  "group.multiPrimary": ["capabilities/core/cluster/intent.ts", "multiPrimary"],
  "group.writers": ["capabilities/core/cluster/intent.ts", "writers"],
  "group.consistency": ["capabilities/core/cluster/intent.ts", "consistency"],
  ...sourceAt("replicaOf"),
  ...sourceAt("bootstrap.clone"),
  "bootstrap.clone.method": ["webhooks/mysqlcluster/replicationSource.ts", "method === requiredMethod"],
  "replicaOf.clusterId": ["capabilities/core/lookups/sourceCluster.ts", "clusterId"],
  "replicaOf.store": ["capabilities/failover/sites/reconcileLink.ts", "store: wanted"],
  "replicaOf.delay": ["api/kinds/siteDelay.ts", "replicaOf?.delay"],
  version: ["api/mysql/images.ts", "getMysqlSeriesName(version)"],
  image: ["api/mysql/images.ts", "image ??"],
  imagePullPolicy: [POD, "imagePullPolicy"],
  "imagePullSecrets[].name": [POD, "imagePullSecrets"],
  resources: ["capabilities/core/cluster/pods/resources.ts", "spec.resources"],
  "storage.size": ["capabilities/core/cluster/volumes/dataClaim.ts", "size"],
  "storage.storageClass": ["capabilities/core/cluster/volumes/dataClaim.ts", "storageClass"],
  "storage.accessModes": ["capabilities/core/cluster/volumes/dataClaim.ts", "accessModes"],
  "storage.autoGrow": ["capabilities/scaling/storage/desiredSize.ts", "autoGrow"],
  "storage.dataSource": ["capabilities/backup/bootstrap/restore.ts", "dataSource.name"],
  "storage.emptyDir": ["capabilities/scaling/instances/emptyDirStorage.ts", "emptyDir"],
  "storage.extra": ["api/plan/extraVolumes.ts", "extra = []"],
  "storage.scaleIn": ["capabilities/scaling/instances/scaleIn.ts", "scaleIn"],
  config: ["api/plan/effectiveOptions.ts", "...resolveOptionSpellings(config)"],
  "configFrom[].configMap": ["capabilities/core/cluster/options/optionFiles.ts", "configMap"],
  "configFrom[].secret": ["capabilities/core/cluster/options/optionFiles.ts", "secret"],
  "configFrom[].key": ["capabilities/core/cluster/options/optionFiles.ts", "key"],
  "failover.heartbeat": ["capabilities/core/cluster/intent.ts", "failover.heartbeat"],
  "failover.electionTimeout": ["capabilities/core/cluster/intent.ts", "failover.electionTimeout"],
  "failover.auto": ["capabilities/core/cluster/intent.ts", "failover.auto"],
  "failover.onDivergence": ["capabilities/core/cluster/intent.ts", "failover.onDivergence"],
  "failover.durability": ["capabilities/core/cluster/intent.ts", "failover.durability"],
  "failover.catchUpDelay": ["capabilities/core/cluster/intent.ts", "failover.catchUpDelay"],
  "failover.drainDelay": ["capabilities/core/cluster/intent.ts", "failover.drainDelay"],
  "failover.replaceAfter": ["capabilities/operations/replacement/eligibility.ts", "failover.replaceAfter"],
  "failover.wait": ["capabilities/core/cluster/intent.ts", "failover.wait"],
  "failover.zones": ["capabilities/core/cluster/intent.ts", "spec.failover"],
  "services.replicas.maxLag": ["capabilities/core/cluster/intent.ts", "maxLag"],
  "services.replicas.usePrimary": ["capabilities/core/cluster/intent.ts", "usePrimary"],
  "passwords.overlap": ["capabilities/accounts/users/policy.ts", "passwords?.overlap"],
  "passwords.rotate": ["capabilities/accounts/users/builtInPasswords.ts", "passwords?.rotate"],
  "passwords.length": ["capabilities/accounts/connection/password.ts", "length = DEFAULT_LENGTH"],
  "passwords.symbols": ["capabilities/accounts/connection/password.ts", "symbols"],
  "passwords.policy.minLength": ["capabilities/accounts/users/policy.ts", "minLength"],
  "passwords.policy.history": ["capabilities/accounts/users/policy.ts", "history"],
  "passwords.policy.reuse": ["capabilities/accounts/users/policy.ts", "parseDays(reuse)"],
  "passwords.policy.lifetime": ["capabilities/accounts/users/policy.ts", "parseDays(lifetime)"],
  "passwords.policy.failedLogins": ["capabilities/accounts/users/policy.ts", "failedLogins"],
  "passwords.policy.lockTime": ["capabilities/accounts/users/policy.ts", "parseDays(lockTime)"],
  "witness.resources": ["api/plan/groups.ts", "witness?.resources"],
  "witness.storage.size": ["api/plan/groups.ts", "witness.storage.size"],
  "readReplicas[].maxUnavailable": ["api/plan/groups.ts", "maxUnavailable = 1"],
  "readReplicas[].name": ["api/kinds/members.ts", "name: pool"],
  "readReplicas[].instances": ["api/kinds/members.ts", "instances: size"],
  "readReplicas[].delay": ["api/kinds/members.ts", "delay"],
  "readReplicas[].resources": ["api/plan/groups.ts", "pool.resources"],
  "readReplicas[].storage": ["api/plan/groups.ts", "pool?.storage"],
  "bootstrap.init.database": ["capabilities/accounts/credentials/reconcile.ts", "{ owner, database }"],
  "bootstrap.init.owner": ["capabilities/accounts/credentials/reconcile.ts", "{ owner, database }"],
  "bootstrap.init.charset": ["capabilities/backup/bootstrap/init.ts", "charset"],
  "bootstrap.init.collation": ["capabilities/backup/bootstrap/init.ts", "collation"],
  // Every cluster has the time zone tables, regardless of this field.
  "bootstrap.init.timeZones": ["api/mysql/timeZones.ts", "time_zone"],
  "bootstrap.init.sqlFrom[].configMap": ["capabilities/backup/bootstrap/init.ts", "configMap"],
  "bootstrap.init.sqlFrom[].secret": ["capabilities/backup/bootstrap/init.ts", "secret"],
  "bootstrap.init.sqlFrom[].key": ["capabilities/backup/bootstrap/init.ts", "key"],
  "bootstrap.init.sqlFrom[].store": ["capabilities/backup/bootstrap/init.ts", "{ store, path"],
  "bootstrap.init.sqlFrom[].path": ["capabilities/backup/bootstrap/init.ts", "{ store, path"],
  "bootstrap.restore.backup": ["capabilities/backup/jobs/restoreSource.ts", "{ backup, store"],
  "bootstrap.restore.store": ["capabilities/backup/jobs/restoreSource.ts", "store, path"],
  "bootstrap.restore.to": ["capabilities/backup/bootstrap/restore.ts", "to, skipGtids"],
  "bootstrap.restore.skipGtids": ["capabilities/backup/bootstrap/restore.ts", "to, skipGtids"],
  "bootstrap.restore.acceptSkipConflicts": [
    "capabilities/backup/bootstrap/restore.ts",
    "acceptSkipConflicts",
  ],
  "bootstrap.restore.holdEvents": ["api/kinds/eventHolds.ts", "holdEvents"],
  acceptDifferences: ["capabilities/backup/bootstrap/firstVolume.ts", "acceptDifferences"],
  "bootstrap.restore.path": ["capabilities/backup/jobs/restoreSource.ts", "store, path"],
  "backup.stores[].name": ["capabilities/backup/jobs/restoreSource.ts", "store.name === name"],
  "backup.stores[].secretName": ["capabilities/backup/jobs/stores.ts", "location.secretName"],
  "backup.stores[].serviceAccountName": ["capabilities/backup/jobs/jobs.ts", "location.serviceAccountName"],
  "backup.stores[].ref.name": ["capabilities/backup/jobs/stores.ts", "ref.name"],
  "backup.stores[].ref.namespace": ["capabilities/backup/jobs/stores.ts", "ref.namespace"],
  "backup.stores[].s3.bucket": ["capabilities/backup/jobs/stores.ts", "const { bucket"],
  "backup.stores[].s3.prefix": ["capabilities/backup/jobs/stores.ts", 'prefix = ""'],
  "backup.stores[].s3.region": ["capabilities/backup/jobs/stores.ts", "region"],
  "backup.stores[].s3.endpoint": ["capabilities/backup/jobs/stores.ts", "endpoint"],
  "backup.stores[].s3.pathStyle": ["capabilities/backup/jobs/stores.ts", "pathStyle"],
  "backup.stores[].s3.caSecretName": ["capabilities/backup/jobs/stores.ts", "s3?.caSecretName"],
  "backup.stores[].gcs.bucket": ["capabilities/backup/jobs/stores.ts", "gcs.bucket"],
  "backup.stores[].gcs.prefix": ["capabilities/backup/jobs/stores.ts", "gcs.prefix"],
  "backup.stores[].azure.container": ["capabilities/backup/jobs/stores.ts", "const { container"],
  "backup.stores[].azure.prefix": ["capabilities/backup/jobs/stores.ts", "prefix, endpoint } = azure"],
  "backup.stores[].azure.endpoint": ["capabilities/backup/jobs/stores.ts", "endpoint } = azure"],
  "backup.stores[].s3.storageClass": ["capabilities/backup/jobs/stores.ts", "storageClass"],
  "backup.stores[].s3.kmsKeyId": ["capabilities/backup/jobs/stores.ts", "kmsKeyId"],
  "backup.stores[].gcs.kmsKeyName": ["capabilities/backup/jobs/stores.ts", "gcs.kmsKeyName"],
  "backup.stores[].azure.encryptionScope": ["capabilities/backup/jobs/stores.ts", "encryptionScope"],
  "backup.stores[].httpsProxy.url": ["capabilities/backup/jobs/stores.ts", "url,"],
  "backup.stores[].httpsProxy.secretName": ["capabilities/backup/jobs/stores.ts", "httpsProxy?.secretName"],
  "backup.stores[].httpsProxy.caSecretName": [
    "capabilities/backup/jobs/stores.ts",
    "httpsProxy?.caSecretName",
  ],
  "backup.stores[].pvc.claimName": ["capabilities/backup/jobs/stores.ts", "pvc.claimName"],
  "backup.stores[].pvc.path": ["capabilities/backup/jobs/stores.ts", "pvc?.path"],
  "backup.stores[].nfs.server": ["capabilities/backup/jobs/stores.ts", "nfs.server"],
  "backup.stores[].nfs.path": ["capabilities/backup/jobs/stores.ts", "nfs.path"],
  "backup.archive": ["api/kinds/archiveSettings.ts", "backup?.archive"],
  "backup.from": ["capabilities/backup/backups/source.ts", "backup?.from"],
  "encryption.keyring.secretName": ["capabilities/core/cluster/pods/keyring.ts", "secretName"],
  "encryption.keyring.key": ["capabilities/core/cluster/pods/keyring.ts", "key"],
  "encryption.keyring.file": ["capabilities/core/cluster/pods/keyring.ts", "file"],
  keyProvider: ["capabilities/core/cluster/pods/keyProvider.ts", "keyProvider"],
  "encryption.binlog": ["capabilities/scaling/instances/encryption.ts", "binlog"],
  "backup.encryption": ["capabilities/backup/jobs/jobs.ts", "encryption"],
  "backup.parallel": ["capabilities/backup/backups/start.ts", "parallel"],
  "backup.unencrypted": ["webhooks/mysqlcluster/encryption.ts", "unencrypted"],
  "backup.rateLimit": ["capabilities/backup/backups/start.ts", "rateLimit"],
  "backup.snapshotClass": ["capabilities/backup/backups/start.ts", "snapshotClass"],
  "backup.scratch.size": ["capabilities/backup/jobs/scratch.ts", "scratch?.size"],
  "backup.scratch.storageClass": ["capabilities/backup/jobs/scratch.ts", "scratch?.storageClass"],
  "backup.compression": ["capabilities/backup/backups/start.ts", "compression"],
  "backup.job.deadline": ["capabilities/backup/backups/start.ts", "job?.deadline"],
  "backup.job.memoryLimit": ["capabilities/backup/jobs/resources.ts", "job?.memoryLimit"],
  "backup.job.retries": ["capabilities/backup/backups/monitor.ts", "retries = 0"],
  "backup.job.pod.labels": [POD, "...overrides"],
  "backup.job.pod.annotations": [POD, "...overrides"],
  "backup.job.pod.affinity": ["capabilities/backup/jobs/placement.ts", "pod.affinity"],
  "backup.job.pod.antiAffinity": ["capabilities/backup/jobs/placement.ts", "antiAffinity"],
  "backup.job.pod.topologyKey": ["capabilities/backup/jobs/placement.ts", "topologyKey"],
  "backup.job.pod.terminationGracePeriodSeconds": [
    "capabilities/backup/jobs/jobs.ts",
    "terminationGracePeriodSeconds",
  ],
  "backup.job.pod.nodeSelector": [POD, "...overrides"],
  "backup.job.pod.tolerations": [POD, "...overrides"],
  "backup.job.pod.priorityClassName": [POD, "...overrides"],
  "backup.job.pod.schedulerName": [POD, "...overrides"],
  "backup.job.pod.topologySpreadConstraints": [POD, "...overrides"],
  "backup.job.pod.env": ["capabilities/backup/jobs/jobs.ts", "pod?.env"],
  "backup.job.pod.serviceAccountName": ["capabilities/backup/jobs/jobs.ts", "pod?.serviceAccountName"],
  "tls.required": ["api/plan/effectiveOptions.ts", "tls?.required"],
  "tls.minVersion": ["api/plan/effectiveOptions.ts", "tls?.minVersion"],
  "tls.issuer": ["capabilities/tls/certManager.ts", "issuer?.name"],
  "tls.secretName": ["capabilities/tls/externalCertificate.ts", "secretName"],
  "tls.sans": ["capabilities/tls/reconcile.ts", "spec.tls.sans"],
  "tls.duration": ["capabilities/tls/reconcile.ts", "parseDurationMs(duration)"],
  "tls.renewBefore": ["capabilities/tls/reconcile.ts", "parseDurationMs(renewBefore)"],
  "limits.statementTime": ["api/wire/sessionLimits.ts", "statementTime"],
  "limits.idleTransaction": ["api/wire/sessionLimits.ts", "idleTransaction"],
  "limits.ddlQueue": ["api/wire/sessionLimits.ts", "ddlQueue"],
  "limits.replicationBlock": ["api/wire/sessionLimits.ts", "replicationBlock"],
  "limits.reportOnly": ["api/plan/sessionLimits.ts", "reportOnly"],
  "limits.exemptAccounts": ["api/plan/sessionLimits.ts", "exemptAccounts"],
  rootAccess: ["capabilities/core/cluster/intent.ts", "rootAccess"],
  "proxy.instances": ["capabilities/network/proxy/deployment.ts", "proxy.instances"],
  "proxy.placement": ["api/plan/proxyPlacement.ts", "proxy?.placement"],
  "proxy.type": ["capabilities/network/proxy/kinds.ts", 'type = "none"'],
  "proxy.config": ["capabilities/network/proxy/haproxy/config.ts", 'config = ""'],
  "proxy.check.interval": ["capabilities/network/proxy/haproxy/config.ts", "interval"],
  "proxy.check.fall": ["capabilities/network/proxy/haproxy/config.ts", "fall"],
  "proxy.check.rise": ["capabilities/network/proxy/haproxy/config.ts", "rise"],
  "proxy.maxConnections": ["capabilities/network/proxy/haproxy/config.ts", "maxConnections"],
  "proxy.service": ["capabilities/network/services/services.ts", "spec.proxy?.service"],
  "proxy.resources": ["capabilities/network/proxy/kind.ts", "DEFAULT_RESOURCES, resources"],
  "proxy.pod": ["capabilities/network/proxy/deployment.ts", "...pod, ...scheduling"],
  "monitoring.enabled": ["capabilities/monitoring/reconcile.ts", "monitoring.enabled"],
  "monitoring.exporter.enabled": ["capabilities/monitoring/deployment.ts", "exporter?.enabled"],
  "monitoring.exporter.collectors": ["capabilities/monitoring/exporter.ts", "collectors"],
  "monitoring.exporter.args": ["capabilities/monitoring/exporter.ts", "args"],
  "monitoring.exporter.image": ["capabilities/monitoring/deployment.ts", "exporter.image"],
  "monitoring.exporter.resources": ["capabilities/monitoring/deployment.ts", "exporter.resources"],
  "monitoring.podMonitor.enabled": ["capabilities/monitoring/reconcile.ts", "podMonitorSpec.enabled"],
  "monitoring.podMonitor.interval": ["capabilities/monitoring/prometheus.ts", "wanted.interval"],
  "monitoring.podMonitor.labels": ["capabilities/monitoring/prometheus.ts", "wanted.labels"],
  "monitoring.dashboard.enabled": ["capabilities/monitoring/reconcile.ts", "dashboard?.enabled"],
  "monitoring.dashboard.labels": ["capabilities/monitoring/dashboard.ts", "wanted.labels"],
  "monitoring.alerts.enabled": ["capabilities/monitoring/reconcile.ts", "alerts.enabled"],
  "monitoring.alerts.labels": ["capabilities/monitoring/prometheus.ts", "wanted.labels"],
  "monitoring.alerts.runbookUrl": ["capabilities/monitoring/prometheus.ts", "wanted.runbookUrl"],
  "monitoring.queriesFrom": ["capabilities/monitoring/deployment.ts", "queriesFrom"],
  "networkPolicy.enabled": ["capabilities/network/policy/reconciler.ts", "wanted.enabled"],
  "networkPolicy.istioAmbient": ["capabilities/network/policy/policy.ts", "istioAmbient"],
  "networkPolicy.clients": ["capabilities/network/policy/policy.ts", "clients"],
  "networkPolicy.monitoring": ["capabilities/network/policy/policy.ts", "monitoring"],
  "inheritedMetadata.labels": ["capabilities/core/loop/inheritedMetadata.ts", "...labels"],
  "inheritedMetadata.annotations": ["capabilities/core/loop/inheritedMetadata.ts", "...annotations"],
  "update.strategy": ["capabilities/updates/rollout/reconcile.ts", "update.strategy"],
  "update.preflight": ["capabilities/core/restarts/preflight/check.ts", "update.preflight"],
  "update.canary": ["capabilities/updates/rollout/pacing.ts", "canary"],
  "update.settle": ["capabilities/updates/rollout/reconcile.ts", "parseDurationMs(settle)"],
  "update.primary": ["capabilities/updates/rollout/pacing.ts", 'primaryPolicy === "manual"'],
  imageCatalogScope: ["capabilities/core/lookups/imageCatalog.ts", "imageCatalogScope"],
  imageCatalog: ["capabilities/updates/catalog/reconcile.ts", "imageCatalog"],
  "maintenance.windows[].schedule": ["api/kinds/cronSchedule.ts", "schedule"],
  "maintenance.windows[].duration": ["api/plan/windows.ts", "duration"],
  "maintenance.windows[].timeZone": ["api/kinds/cronSchedule.ts", "timeZone"],
  "maintenance.hours[].schedule": ["api/kinds/cronSchedule.ts", "schedule"],
  "maintenance.hours[].duration": ["api/plan/windows.ts", "duration"],
  "maintenance.hours[].timeZone": ["api/kinds/cronSchedule.ts", "timeZone"],
  "maintenance.restarts": ["capabilities/core/cluster/lifecycle/maintenanceWindow.ts", "restarts"],
  "maintenance.upgrade": ["capabilities/updates/catalog/desiredImage.ts", "maintenance?.upgrade"],
  "update.agent": ["capabilities/updates/rollout/agentUpdate.ts", "policy"],
  "pdb.maxUnavailable": ["capabilities/scaling/instances/reconcile.ts", "pdb.maxUnavailable"],
  stopped: ["capabilities/scaling/instances/reconcile.ts", "stopped"],
  "deletion.finalBackup": [
    "capabilities/core/cluster/lifecycle/deletionProtection.ts",
    "deletion.finalBackup",
  ],
  "deletion.protect": ["webhooks/mysqlcluster/deletion.ts", "deletion.protect"],
  "deletion.volumes": ["capabilities/core/cluster/lifecycle/teardown.ts", "deletion.volumes"],
  paused: ["capabilities/core/loop/reconcile.ts", "paused"],
  allowedNamespaces: ["api/kinds/access.ts", "allowedNamespaces"],
  trustedNamespaces: ["api/kinds/access.ts", "trustedNamespaces"],
};
const ADDITIONS = "capabilities/core/cluster/pods/additions.ts";
const ADDED: Readonly<Record<string, readonly [file: string, word: string]>> = Object.fromEntries(
  [
    ...["runtimeClassName", "dnsConfig", "securityContext", "containerSecurityContext", "envFrom"],
    ...["initContainers", "sidecars", "volumes", "volumeMounts", "lifecycle"],
  ].map((field) => [field, [ADDITIONS, field]]),
);
const POD_READ: Readonly<Record<string, readonly [file: string, word: string]>> = {
  labels: [POD, "labels, annotations"],
  annotations: [POD, "labels, annotations"],
  antiAffinity: [INSTANCE, "pod.antiAffinity"],
  topologyKey: [INSTANCE, "pod.topologyKey"],
  affinity: [INSTANCE, "pod.affinity"],
  nodeSelector: [POD, "nodeSelector"],
  tolerations: [POD, "tolerations"],
  topologySpreadConstraints: [INSTANCE, "topologySpreadConstraints"],
  priorityClassName: [POD, "priorityClassName"],
  schedulerName: [POD, "schedulerName"],
  terminationGracePeriodSeconds: [INSTANCE, "pod.terminationGracePeriodSeconds"],
  env: [INSTANCE, "pod.env"],
  serviceAccountName: [INSTANCE, "pod.serviceAccountName"],
  ...ADDED,
};
const SERVICE = "capabilities/network/services/services.ts";
const SERVICE_READ: Readonly<Record<string, string>> = {
  type: 'type = "ClusterIP"',
  annotations: "annotations = {}",
  labels: "labels = {}",
  port: "getServiceMysqlPort(fields)",
  nodePort: "nodePort",
  sourceRanges: "sourceRanges = []",
  loadBalancerClass: "loadBalancerClass",
  ipFamilyPolicy: "ipFamilyPolicy",
  ipFamilies: "ipFamilies",
  externalTrafficPolicy: "externalTrafficPolicy",
  internalTrafficPolicy: "internalTrafficPolicy",
};
const serviceFields = (service: string, without: readonly string[] = []) =>
  Object.entries(SERVICE_READ)
    .filter(([field]) => !without.includes(field))
    .map(([field, word]) => [`${service}.${field}`, [SERVICE, word] as const] as const);
const readBy: Readonly<Record<string, readonly [string, string]>> = {
  ...FIELD_READERS,
  "services.instances.enabled": ["api/plan/services.ts", "instances.enabled"],
  "services.binlog.enabled": ["api/plan/services.ts", "binlog.enabled"],
  "services.binlog.instances": ["capabilities/network/binlog/deployment.ts", "binlog?.instances"],
  ...Object.fromEntries([
    ...["services.primary", "services.replicas", "readReplicas[].service"].flatMap((service) =>
      serviceFields(service),
    ),
    ...serviceFields("services.binlog"),
    ...serviceFields("services.instances", ["nodePort"]),
  ]),
  ...Object.fromEntries(
    ["pod", "witness.pod", "readReplicas[].pod", "overrides[].pod"].flatMap((pod) =>
      Object.entries(POD_READ).map(([field, read]) => [`${pod}.${field}`, read] as const),
    ),
  ),
  ...Object.fromEntries(Object.entries(ADDED).map(([field, read]) => [`backup.job.pod.${field}`, read])),
};

interface Leaf {
  readonly path: string;
  readonly schema: CrdSchema;
}

/** Lists the leaves of the schema. A free-form map or an embedded Kubernetes object counts as one leaf. */
function listLeaves(at: CrdSchema, here: string): Leaf[] {
  return Object.entries(at.properties ?? {}).flatMap(([name, property]): Leaf[] => {
    const below = here === "" ? name : `${here}.${name}`;
    if (property.properties !== undefined) return listLeaves(property, below);
    if (property.items?.properties !== undefined) return listLeaves(property.items, `${below}[]`);
    return [{ path: below, schema: property }];
  });
}

const isAtOrBelow = (leaf: string, entry: string): boolean =>
  leaf === entry || leaf.startsWith(`${entry}.`) || leaf.startsWith(`${entry}[]`);
const allLeaves = listLeaves(schema, "");

/** Builds the smallest spec with this value at this path. */
function specWith(leaf: string, value: unknown): unknown {
  return leaf
    .split(".")
    .reduceRight<unknown>(
      (inner, part) => (part.endsWith("[]") ? { [part.slice(0, -2)]: [inner] } : { [part]: inner }),
      value,
    );
}

test("every schema field is implemented", () => {
  const wrong = allLeaves.filter(
    ({ path: leaf }) => !Object.keys(readBy).some((entry) => isAtOrBelow(leaf, entry)),
  );
  expect(wrong.map(({ path: leaf }) => leaf)).toEqual([]);
  expect(allLeaves.length).toBeGreaterThan(400);
});

test("every quantity field treats an equivalent notation as unchanged", () => {
  const sized = allLeaves.filter(({ path: leaf }) => /(^|\.)(size|cpu|memory|ephemeral-storage)$/.test(leaf));
  const changed = sized.filter(({ path: leaf }) =>
    hasSpecValueChanged(specWith(leaf, "1Gi"), specWith(leaf, "1024Mi")),
  );
  expect(changed.map(({ path: leaf }) => leaf)).toEqual([]);
  expect(sized.length).toBeGreaterThan(12);
});

test("no field is validated by a bare regular expression, which offers no remedy", () => {
  const bare = allLeaves.filter(({ schema: one }) => "pattern" in one);
  expect(bare.map(({ path: leaf }) => leaf)).toEqual([]);
});

test.each(Object.entries(readBy))("%s is read in the listed file", (leaf, [file, word]) => {
  expect(allLeaves.some((one) => isAtOrBelow(one.path, leaf))).toBe(true);
  expect(readFileSync(path.join(ROOT, file), "utf8")).toContain(word);
});
