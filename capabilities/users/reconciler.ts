/**
 * Passes each cluster's leader and account settings from the cluster reconcile to the account controller.
 * Accounts and databases have their own queue (accountController.ts), so that hundreds of them cannot delay
 * the handling of a failover, and a slow cluster reconcile cannot delay them.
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
  /** The instance name. */
  readonly name: string;
  /** Changes with each election, which triggers an account reconcile. */
  readonly leadership: string;
  readonly address: AgentAddress;
  readonly credentials: Credentials;
  readonly clusterId: string;
}

export interface ClusterAccess {
  /** Unset while no member accepts writes. */
  readonly leader?: Leader;
  /** The agents of all members that run mysqld. */
  readonly members?: readonly AgentAddress[];
  /** The PEM CA bundle with which clients verify mysqld. */
  readonly authority: string;
  /** The host that applications connect to. */
  readonly host: string;
  readonly port: number;
  /** The policy for user-chosen passwords. */
  readonly policy?: PasswordPolicy;
  /** The built-in accounts whose passwords are being rotated. */
  readonly logins?: readonly WantedLogin[];
  /** Accounts to drop because their MySQLUser was deleted while the cluster did not exist. */
  readonly withdrawn?: readonly Withdrawn[];
  /** Set if the proxies check passwords. It changes whenever the app or root Secret does. */
  readonly proxied?: string;
  /** MySQL Router may accept plain-text logins: it does so only with a user-supplied certificate. */
  readonly behindRouter?: true;
}

/** True if the cluster needs an account reconcile even without MySQLUsers or MySQLDatabases. */
export const asksItself = ({
  policy,
  logins,
  withdrawn,
  proxied,
  behindRouter,
}: Partial<ClusterAccess> = {}): boolean =>
  (policy ?? logins ?? withdrawn ?? proxied ?? behindRouter) !== undefined;

/** Holds each cluster's account context by "namespace/name". */
export class Places {
  private readonly known = new Map<string, ClusterAccess>();

  /** @param onChange called when a cluster is first seen, or its leader or settings change */
  constructor(private readonly moved: (cluster: string) => void = () => undefined) {}

  note(cluster: string, place: ClusterAccess): void {
    const before = this.known.get(cluster);
    this.known.set(cluster, place);
    if (stateOf(before) !== stateOf(place)) this.moved(cluster);
  }

  readonly secrets = new SeenSecrets();
  /** The hashes of the built-in accounts that the primary last confirmed, by cluster. */
  readonly inMysql = new Map<string, ReadonlySet<string>>();
  /** True if every proxy that checks passwords knows the password with this hash. */
  isShown: (cluster: string, hash: string) => boolean = () => true;

  /** Records which passwords of the built-in accounts the primary has applied. */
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

/** Serialises the fields whose change requires an immediate reconcile. */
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
    // A removed policy is sent as an empty one, so that its settings are cleared from the accounts.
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
    authority,
    host,
    port,
    members,
    leader: { name: writer.name, leadership: leadershipOf(writer), address, credentials, clusterId },
  };
}
