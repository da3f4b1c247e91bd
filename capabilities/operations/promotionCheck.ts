/**
 * A promotion between two clusters with `checkOnly`. It lists what would block the promotion, and which
 * accounts and databases would not work as before. It changes nothing.
 */
import { formatQualifiedName } from "../../api/kinds/access";
import { allowsNamespace } from "../../api/kinds/allowedNamespaces";
import { replicatesFromRemoteCluster } from "../../api/kinds/externalSource";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { MYSQLDATABASE_KIND, type MySQLDatabase } from "../../api/kinds/mysqldatabase";
import { MYSQLUSER_KIND, type MySQLUser } from "../../api/kinds/mysqluser";
import { API_VERSION, resourceNames } from "../../api/kinds/names";
import { getClusterNamespace } from "../../api/kinds/object";
import { matchesPasswordHash } from "../../api/mysql/passwordHash";
import { compareSeries } from "../../api/mysql/versions";
import { wouldDecryptRows } from "../../api/plan/encryption";
import { getRunningSeries } from "../../api/plan/upgradeOrder";
import type { AccountInventory } from "../../api/wire/accountsInspection";
import { BUILT_IN_SECRET } from "../../api/wire/users";
import { getErrorMessage } from "../../utils/errorMessage";
import { formatCount } from "../../utils/formatCount";
import type { KubeObject } from "../../lib/kube/objects";
import { decodeSecretValue, readSecret } from "../core/cluster/secrets/secrets";
import type { ReconcileContext } from "../core/reconciler/context";
import { describeNewerSource, getSourceSeries } from "../core/lookups/siteAdvice";
import { buildClusterRef, parseNamespacedClusterName } from "../core/lookups/siteClients";
import {
  acceptsWrites,
  buildRefusedOutcome,
  buildCancelledOutcome,
  buildSucceededOutcome,
  getSourceClusterName,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { findReplicationWait, findSourceWait } from "./promotionWaits";
import type { StepPhase, OperationStatus } from "./status";
import { findAgentEndpoint } from "../core/lookups/agentEndpoint";

const CHECK_STEP = "check the promotion";
/** The result of an operation holds 4,000 characters, including the notes. */
const MAX_REPORT_LENGTH = 2_600;
const MAX_LISTED_NAMES = 10;

type DeclaredResource = (MySQLUser | MySQLDatabase) & KubeObject;

interface Facts {
  readonly resources: readonly DeclaredResource[];
  /** A string says why MySQL could not be read. */
  readonly inventory: AccountInventory | string;
  /** The source, if it is in this Kubernetes cluster. */
  readonly source: MySQLCluster | undefined;
  readonly sourceSeries: string | undefined;
}
type CheckSituation = OperationSituation & Facts;

const buildStep = (phase: StepPhase) => [{ name: CHECK_STEP, phase }];

export const isPromotionCheck = ({ steps = [] }: OperationStatus): boolean =>
  steps.some(({ name }) => name === CHECK_STEP);

export const promotionCheckProcedure: OperationProcedure<Facts, never> = {
  async readFacts(context, situation) {
    const sourceRef = parseNamespacedClusterName(situation.cluster.status?.replicaOf?.source);
    return {
      resources: await listDeclaredResources(context),
      inventory: await readInventory(context, situation),
      source: sourceRef && (await context.kube.get<MySQLCluster>(buildClusterRef(sourceRef))),
      sourceSeries: getSourceSeries(context),
    };
  },
  begin: () => ({ steps: buildStep("Pending"), before: {} }),
  decideNext(situation) {
    const name = formatQualifiedName(situation.cluster);
    if (acceptsWrites(situation))
      return {
        steps: buildStep("Skipped"),
        finalOutcome: buildRefusedOutcome(
          `${name} is already the writer. Check its replica cluster instead.`,
        ),
      };
    const problems = [
      ...listReplicationProblems(situation),
      ...listSeriesProblems(situation),
      ...listSecretProblems(situation),
      ...situation.resources.flatMap(listResourceProblems),
    ];
    const unchecked = listUncheckedNotes(situation);
    const verdict = unchecked.length > 0 ? "has no problem of its own" : "can be promoted";
    const withNotes = (result: string): string =>
      [
        result,
        ...unchecked,
        ...listSeriesNotes(situation),
        ...listEncryptionNotes(situation),
        ...listUndeclaredNotes(situation),
      ].join("\n");
    if (problems.length > 0)
      return {
        steps: buildStep("Failed"),
        finalOutcome: buildRefusedOutcome(withNotes(formatProblems(problems))),
      };
    return {
      steps: buildStep("Succeeded"),
      finalOutcome: buildSucceededOutcome(
        withNotes(
          `${name} ${verdict}. Its Secrets, MySQLUsers and MySQLDatabases match the replicated accounts and databases.`,
        ),
      ),
    };
  },
  canEndImmediately: () => true,
  cancel: () => ({
    steps: buildStep("Skipped"),
    finalOutcome: buildCancelledOutcome("Cancelled. Nothing was changed."),
  }),
};

async function listDeclaredResources({
  kube,
  cluster,
  name,
  namespace,
}: ReconcileContext): Promise<DeclaredResource[]> {
  const lists = [MYSQLUSER_KIND, MYSQLDATABASE_KIND].map(async (kind) =>
    (await kube.list<DeclaredResource>({ apiVersion: API_VERSION, kind })).map(
      (one) => ({ ...one, kind }) as DeclaredResource,
    ),
  );
  return (await Promise.all(lists))
    .flat()
    .filter(
      (one) =>
        one.spec.cluster === name &&
        getClusterNamespace(one) === namespace &&
        allowsNamespace(cluster, one.metadata.namespace) &&
        one.metadata.deletionTimestamp === undefined,
    );
}

async function readInventory(
  context: ReconcileContext,
  { members }: OperationSituation,
): Promise<Facts["inventory"]> {
  const agent = findAgentEndpoint(context, members.leader?.name);
  if (!agent) return "this cluster has no primary";
  try {
    const stored = await readStoredLogins(context);
    const { inventory, logins } = await context.agents.inspectAccounts(...agent, {
      clusterId: context.clusterId,
      users: [],
      databases: [],
      withInventory: true,
      logins: stored.map(({ secret, name }) => ({ secret, name })),
    });
    if (!inventory) return "the primary did not list them";
    // The agent judges the mounted Secrets, which the kubelet may update a minute after a change.
    const rejectedSecrets = stored.flatMap(({ secret, password }) => {
      const hashes = logins?.find((one) => one.secret === secret)?.hashes;
      const isRejected = hashes
        ? !hashes.some((hash) => matchesPasswordHash(hash, password))
        : inventory.rejectedSecrets.includes(secret);
      return isRejected ? [secret] : [];
    });
    return { ...inventory, rejectedSecrets };
  } catch (error) {
    return getErrorMessage(error);
  }
}

/** Agents trim the values that they read. */
const readStoredLogins = ({ kube, name, namespace }: ReconcileContext) =>
  Promise.all(
    BUILT_IN_SECRET.options.map(async (secret) => {
      const stored = await readSecret(kube, namespace, resourceNames[`${secret}Secret`](name));
      const read = (key: string): string => decodeSecretValue(stored, key).trim();
      return { secret, name: read("username"), password: read("password") };
    }),
  );

/** A forced promotion does not need the source. */
const needsSource = ({ operation }: CheckSituation): boolean => operation.spec.promote?.mode !== "forced";

function listReplicationProblems(situation: CheckSituation): string[] {
  if (!needsSource(situation)) return [];
  const { cluster, source } = situation;
  const isLocal = cluster.spec.replicaOf !== undefined && !replicatesFromRemoteCluster(cluster.spec);
  return [findReplicationWait(situation), isLocal ? findSourceWait(situation, source) : undefined]
    .filter((wait) => wait !== undefined)
    .map((wait) => `A promotion would wait for ${wait}.`);
}

/** Only the controller of a remote source can read its spec and status. */
const listUncheckedNotes = (situation: CheckSituation): string[] =>
  needsSource(situation) && replicatesFromRemoteCluster(situation.cluster.spec)
    ? [
        `Not checked: whether the source, ${getSourceClusterName(situation)}, can reach this cluster and replicate from it. A promotion waits until it can reach it. On the source, spec.replicaOf must refer to this cluster, status.replicaOf.state must be Writing, and status.replicaOf.message must not say that this cluster's state is unknown.`,
      ]
    : [];

function listSeriesProblems({ cluster, sourceSeries }: CheckSituation): string[] {
  const upgrade = describeNewerSource(cluster, sourceSeries);
  return upgrade === undefined ? [] : [`${upgrade}, unless you mean to return to the earlier series.`];
}

/** This does not fail the check, because it is how a blue/green deployment changes the series. */
function listSeriesNotes({ cluster, sourceSeries }: CheckSituation): string[] {
  const series = getRunningSeries(cluster);
  if (sourceSeries === undefined || compareSeries(sourceSeries, series) >= 0) return [];
  return [
    `Note: the source runs MySQL ${sourceSeries}. After the promotion, it replicates only until this cluster uses a feature of ${series}. Upgrade or delete it then.`,
  ];
}

const listEncryptionNotes = ({ cluster, source }: CheckSituation): string[] =>
  source && wouldDecryptRows(cluster, source)
    ? [
        "Note: the source is not encrypted, so it will not replicate from this cluster, and you cannot fail back.",
      ]
    : [];

function listSecretProblems({ cluster, inventory }: CheckSituation): string[] {
  if (typeof inventory === "string") return [`The accounts could not be read: ${inventory}.`];
  return inventory.rejectedSecrets.map(
    (account) =>
      `MySQL rejects the login in Secret ${resourceNames[`${account}Secret`](cluster.metadata.name)}, so applications that use it could not log in after a promotion. Copy the source's values into the Secret.`,
  );
}

/** These do not fail the check: they keep working, and the source may only have retained them. */
function listUndeclaredNotes({ inventory, resources }: CheckSituation): string[] {
  if (typeof inventory === "string") return [];
  const describe = (kind: string, names: readonly string[]): string[] => {
    const declared = new Set(
      resources.filter((one) => one.kind === kind).map(({ spec, metadata }) => spec.name ?? metadata.name),
    );
    const missing = names.filter((name) => !declared.has(name));
    if (missing.length === 0) return [];
    const more = missing.length > MAX_LISTED_NAMES ? ` and ${missing.length - MAX_LISTED_NAMES} more` : "";
    return [
      `Note: no ${kind} would manage ${missing.slice(0, MAX_LISTED_NAMES).join(", ")}${more} after the promotion. Apply the source's manifests here too.`,
    ];
  };
  return [
    ...describe(MYSQLUSER_KIND, inventory.accounts),
    ...describe(MYSQLDATABASE_KIND, inventory.databases),
  ];
}

function listResourceProblems({ kind, metadata, status = {} }: DeclaredResource): string[] {
  // The cluster's own accounts, such as the exporter's, are not used before the promotion.
  // The cluster label does not identify them, because admission adds it to every resource.
  if (metadata.ownerReferences?.some(({ apiVersion }) => apiVersion === API_VERSION)) return [];
  const name = `${kind} ${formatQualifiedName({ metadata })}`;
  const ready = status.conditions?.find(({ type }) => type === "Ready");
  const isCurrent = status.observedGeneration === metadata.generation;
  if (isCurrent && ready?.status === "False") return [`${name}: ${ready.message}`];
  return isCurrent && status.replicatedFrom !== undefined
    ? []
    : [`${name} has not been compared with the source yet. Check again.`];
}

function formatProblems(problems: readonly string[]): string {
  let report = `Found ${formatCount(problems.length, "problem")}:`;
  for (const [index, problem] of problems.entries()) {
    if (report.length + problem.length > MAX_REPORT_LENGTH)
      return `${report}\n- ${problems.length - index} more. The MySQLUsers and MySQLDatabases that are not Ready report them.`;
    report += `\n- ${problem}`;
  }
  return report;
}
