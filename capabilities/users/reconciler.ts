/**
 * Where each cluster's leader is, as the cluster's own run finds it. Declared accounts and databases are
 * looked after in a queue of their own (loop.ts): hundreds of them must not hold up a failover, nor a cluster
 * them.
 */
import type { AccountsReport } from "../../api/wire/accountsReport";
import { isCertified } from "../../api/plan/effectiveOptions";
import type { PasswordPolicy, WantedLogin } from "../../api/wire/users";
import { names } from "../../api/kinds/names";
import { portOf } from "../../api/plan/services";
import { RIGHTS } from "./kind";
import { policyOf } from "./policy";
import { checksPasswords } from "./proxyAccounts";
import { rotateLogins } from "./secretLogins";
import { SeenSecrets } from "./seenSecrets";
import { withdrawnIn, type Withdrawn } from "./withdrawn";
import { addressOf, type AgentAddress, type Credentials } from "../../agentClient/agents";
import { readApplicationHost } from "../cluster/applicationHost";
import { clientAuthorities } from "../cluster/authorities";
import { leadershipOf } from "../cluster/members/leadership";
import type { Reconciler } from "../run/reconciler";
import type { Context } from "../run/context";

export interface Leader {
  /** Instance name. */
  readonly name: string;
  /** Another text after each election: the accounts are looked at anew. */
  readonly leadership: string;
  readonly address: AgentAddress;
  readonly credentials: Credentials;
  readonly clusterId: string;
}

export interface ClusterAccess {
  /** Absent = nobody is open for writes. */
  readonly leader?: Leader;
  /** Agents of all members that have a mysqld. */
  readonly members?: readonly AgentAddress[];
  /** PEM; what clients check mysqld's certificate by. */
  readonly authority: string;
  /** That applications are given, and the port there. */
  readonly host: string;
  readonly port: number;
  /** Of people's passwords. */
  readonly policy?: PasswordPolicy;
  /** Accounts of the cluster's own Secrets whose passwords are being replaced. */
  readonly logins?: readonly WantedLogin[];
  /** Accounts that are to go: their objects were deleted while the cluster was away. */
  readonly withdrawn?: readonly Withdrawn[];
  /** Proxies check passwords: another text whenever those of the cluster's own Secrets may have changed. */
  readonly proxied?: string;
  /** MySQL Router may accept plain-text logins: it does so only with a user-supplied certificate. */
  readonly behindRouter?: true;
}

/** The cluster wants something besides what its objects say. */
export const asksItself = ({
  policy,
  logins,
  withdrawn,
  proxied,
  behindRouter,
}: Partial<ClusterAccess> = {}): boolean =>
  (policy ?? logins ?? withdrawn ?? proxied ?? behindRouter) !== undefined;

/** By the cluster's key. */
export class Places {
  private readonly known = new Map<string, ClusterAccess>();

  /** @param moved another member leads, or a cluster is seen for the first time */
  constructor(private readonly moved: (cluster: string) => void = () => undefined) {}

  note(cluster: string, place: ClusterAccess): void {
    const before = this.known.get(cluster);
    this.known.set(cluster, place);
    if (stateOf(before) !== stateOf(place)) this.moved(cluster);
  }

  readonly secrets = new SeenSecrets();
  /** Hashes of the cluster's own Secrets that MySQL has, as its primary said last. */
  readonly inMysql = new Map<string, ReadonlySet<string>>();
  /** Every proxy that checks passwords knows that of this hash. */
  isShown: (cluster: string, hash: string) => boolean = () => true;

  /** What a primary has of the logins that it was told of. */
  noteLogins(cluster: string, { users }: AccountsReport): void {
    const known = (this.known.get(cluster)?.logins ?? []).filter(({ owner }) =>
      users.some((state) => state.owner === owner && state.hasPasswords === true),
    );
    this.inMysql.set(cluster, new Set(known.flatMap(({ hashes }) => hashes)));
  }

  get(cluster: string): ClusterAccess | undefined {
    return this.known.get(cluster);
  }
}

/** All that is a reason to look at once. */
function stateOf(place: ClusterAccess | undefined): string {
  const { leader, members, authority, host, port, policy, logins, withdrawn, proxied, behindRouter } =
    place ?? {};
  const agents = [leader?.address.ip, leader?.leadership, members];
  return JSON.stringify([...agents, authority, host, port, policy, logins, withdrawn, proxied, behindRouter]);
}

export const createAccountAccessReconciler = (places: Places): Reconciler => ({
  name: "declared",
  rights: RIGHTS,
  reconcile: async (context) => {
    const key = `${context.namespace}/${context.name}`;
    const isInMysql = (hash: string): boolean =>
      places.inMysql.get(key)?.has(hash) === true && places.isShown(key, hash);
    const logins = await rotateLogins(context, isInMysql, places.secrets);
    // One that was taken away is told as an empty one: accounts have to lose what it gave them.
    const policy = policyOf(context.cluster.spec.passwords) ?? (places.get(key)?.policy && {});
    const withdrawn = withdrawnIn(context.secrets.get(names.systemSecret(context.name)));
    places.note(key, {
      ...placeOf(context, context.observed.applicationHost ?? (await readApplicationHost(context))),
      ...(withdrawn.length > 0 && { withdrawn }),
      ...(policy && { policy }),
      ...(logins.length > 0 && { logins }),
      ...(checksPasswords(context.cluster) && { proxied: versionsOf(context) }),
      ...(context.cluster.spec.proxy?.type === "router" &&
        isCertified(context.cluster.spec) && { behindRouter: true }),
    });
    return {};
  },
});

const versionsOf = ({ secrets, name }: Context): string =>
  [names.appSecret(name), names.rootSecret(name)]
    .map((one) => secrets.get(one)?.metadata.resourceVersion ?? "")
    .join(" ");

function placeOf(context: Context, host: string): ClusterAccess {
  const { observed, clusterId, secrets, name } = context;
  const { writer } = context.members;
  const { credentials, instances = [] } = observed;
  const authority = clientAuthorities(secrets, name) || (credentials?.authority ?? "");
  const instance = instances.find(({ member }) => member !== undefined && member === writer);
  const address = instance && addressOf(context, instance);
  const port = portOf(context.cluster.spec.services.primary);
  if (!credentials || !writer || !address) return { authority, host, port };
  const members = instances.flatMap((one) =>
    one.member === undefined || one.kind === "witness" ? [] : (addressOf(context, one) ?? []),
  );
  return {
    ...{ authority, host, port, members },
    leader: { name: writer.name, leadership: leadershipOf(writer), address, credentials, clusterId },
  };
}
