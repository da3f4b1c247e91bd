/**
 * Reads what the source cluster has created for the resources of a replica cluster. After a promotion, each
 * resource is read once more before it is applied, so that it cannot undo the source's last password change.
 */
import { findAccessDenial } from "../../../api/kinds/access";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLDATABASE_KIND } from "../../../api/kinds/mysqldatabase";
import { MYSQLUSER_KIND } from "../../../api/kinds/mysqluser";
import { deriveLoginKey } from "../../../api/mysql/linkAccount";
import type { InspectedObject } from "../../../api/wire/accountsInspection";
import type { AgentClient } from "../../../lib/agentClient/client";
import { getErrorMessage } from "../../../utils/errorMessage";
import { unlessForbidden } from "../../../lib/kube/errors";
import type { KubeClient } from "../../../lib/kube/port";
import { decodeSecretValue, readSecret } from "../../core/cluster/secrets/secrets";
import { parseNamespacedClusterName } from "../../core/lookups/siteClients";
import {
  findCounterpart,
  readReplicatedLogin,
  type AccountSource,
  type CounterpartContext,
} from "./counterparts";
import { buildDesiredDatabase, buildDesiredUser } from "./desiredAccounts";
import { planAccountHandover } from "./handover";
import type { ClusterAccountContext } from "./clusterContext";
import type { ReplicatedLogin } from "./replicatedLogin";
import { getAccountResourceKey, isDatabaseResource, isUserResource, type AccountResource } from "./resources";

export interface ReplicatedAccountDependencies {
  readonly kube: KubeClient;
  readonly agents: Pick<AgentClient, "inspectAccounts">;
  readCluster(namespace: string, name: string): Promise<MySQLCluster | undefined>;
  /** Returns the key with which the cluster with this "namespace/name" seals its logins. */
  getLoginKey(cluster: string): string | undefined;
}

export interface ReplicatedResource {
  readonly source: string;
  /** This cluster has been promoted, so the resource is applied from now on. */
  readonly isPromoted: boolean;
  /** Why MySQL could not be inspected, as a phrase that follows "Waiting for". */
  readonly waitsFor?: string;
  readonly inspected?: InspectedObject;
  readonly counterpart?: string;
  readonly login: ReplicatedLogin;
}

interface ReplicaSnapshot {
  readonly cluster: MySQLCluster | undefined;
  readonly objects: readonly AccountResource[];
  readonly access: ClusterAccountContext | undefined;
  readonly now: Date;
}

interface Inspection extends Pick<ReplicatedResource, "isPromoted" | "waitsFor"> {
  readonly inspected?: ReadonlyMap<string, InspectedObject>;
}

/** The agent compares one batch without yielding. */
const INSPECTION_BATCH_SIZE = 50;
/** A manifest may reach this site before the source. An application must not start with another password. */
const COUNTERPART_WAIT_MS = 300_000;

/** Returns an entry, by resource key, for each of the `open` resources that must not be applied yet. */
export async function observeReplicatedAccounts(
  dependencies: ReplicatedAccountDependencies,
  { cluster, objects, access, now }: ReplicaSnapshot,
  open: readonly AccountResource[],
): Promise<ReadonlyMap<string, ReplicatedResource>> {
  const replicated = new Map<string, ReplicatedResource>();
  const getSourceName = ({ status }: AccountResource) => access?.source ?? status?.replicatedFrom;
  const following = open.filter(
    (one) => getSourceName(one) !== undefined && one.metadata.deletionTimestamp === undefined,
  );
  if (!cluster || !access || following.length === 0) return replicated;
  const inspection = await inspectResources(dependencies, access, following);
  const declaredKeys = new Set(objects.map(getAccountResourceKey));
  const handover = planAccountHandover(cluster, objects);
  const sources = new Map<string, AccountSource>();
  for (const object of following) {
    const name = getSourceName(object) ?? "";
    const source = sources.get(name) ?? (await resolveAccountSource(dependencies, cluster, name));
    sources.set(name, source);
    const context = { cluster, declaredKeys, handover, source };
    const { login, ...observed } = interpretInspection(object, inspection, context);
    const ageMs = now.getTime() - Date.parse(object.metadata.creationTimestamp ?? "");
    const isPasswordPending = !observed.isPromoted && (!access.leader || ageMs < COUNTERPART_WAIT_MS);
    replicated.set(getAccountResourceKey(object), {
      ...observed,
      source: name,
      login: { ...login, isPasswordPending },
    });
  }
  return replicated;
}

function interpretInspection(
  object: AccountResource,
  inspection: Inspection,
  context: CounterpartContext,
): Omit<ReplicatedResource, "source"> {
  const { isPromoted, waitsFor } = inspection;
  if (!inspection.inspected)
    return { isPromoted, waitsFor, counterpart: object.status?.counterpart, login: {} };
  const inspected = inspection.inspected.get(getAccountResourceKey(object));
  return {
    isPromoted,
    inspected,
    counterpart: inspected && findCounterpart(object, inspected, context),
    login: inspected && isUserResource(object) ? readReplicatedLogin(object, inspected, context) : {},
  };
}

async function inspectResources(
  { agents }: ReplicatedAccountDependencies,
  { leader, policy, source }: ClusterAccountContext,
  objects: readonly AccountResource[],
): Promise<Inspection> {
  if (!leader)
    return { isPromoted: false, waitsFor: `cluster ${objects[0]?.spec.cluster} to have a primary` };
  const roles = new Set(objects.filter(isUserResource).flatMap(({ spec }) => spec.roles ?? []));
  const inspected = new Map<string, InspectedObject>();
  let isPromoted = source === undefined;
  try {
    for (let from = 0; from < objects.length; from += INSPECTION_BATCH_SIZE) {
      const batch = objects.slice(from, from + INSPECTION_BATCH_SIZE);
      const users = batch.filter(isUserResource).map((user) => buildDesiredUser(user, []));
      const response = await agents.inspectAccounts(leader.address, leader.credentials, {
        clusterId: leader.clusterId,
        users,
        databases: batch.filter(isDatabaseResource).map(buildDesiredDatabase),
        roles: users.map(({ name }) => name).filter((name) => roles.has(name)),
        policy,
      });
      isPromoted &&= response.isWritable;
      for (const one of response.users) inspected.set(`${MYSQLUSER_KIND} ${one.owner}`, one);
      for (const one of response.databases) inspected.set(`${MYSQLDATABASE_KIND} ${one.owner}`, one);
    }
    return { isPromoted, inspected };
  } catch (error) {
    return {
      isPromoted: false,
      waitsFor: `the agent of ${leader.name} to respond: ${getErrorMessage(error)}`,
    };
  }
}

export async function resolveAccountSource(
  dependencies: Omit<ReplicatedAccountDependencies, "agents">,
  replica: MySQLCluster,
  name: string,
  linkSecret = replica.spec.replicaOf?.secretName,
): Promise<AccountSource> {
  const sourceRef = parseNamespacedClusterName(name);
  if (!sourceRef) return { loginKey: await readRemoteLoginKey(dependencies.kube, replica, linkSecret) };
  const cluster = await unlessForbidden(dependencies.readCluster(sourceRef.namespace, sourceRef.name));
  return cluster && !findAccessDenial(replica, "replicate", cluster)
    ? { namespace: sourceRef.namespace, cluster, loginKey: dependencies.getLoginKey(name) }
    : { namespace: sourceRef.namespace };
}

/** Reads the Secret that `kubectl porpoise link` printed. */
async function readRemoteLoginKey(
  kube: KubeClient,
  { metadata }: MySQLCluster,
  secretName: string | undefined,
): Promise<string | undefined> {
  const secret =
    secretName === undefined ? undefined : await readSecret(kube, metadata.namespace, secretName);
  return decodeSecretValue(secret, "login-key") || deriveLoginKey(decodeSecretValue(secret, "password"));
}
