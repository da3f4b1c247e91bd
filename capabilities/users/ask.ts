/** Sends the desired accounts and databases to the leader's agent, unless it already has that revision. */
import type { AccountsReport } from "../../api/wire/accountsReport";
import type { WantedUser } from "../../api/wire/users";
import { errorText } from "../../api/kinds/errorText";
import { accountName } from "../../api/kinds/mysqluser";
import { OldAgent, type Agents } from "../../agentClient/agents";
import type { Log } from "../../kube/log";
import type { Leader, ClusterAccess } from "./reconciler";
import { documentOf, isWanted, wantedDatabase, wantedUser } from "./document";
import { isDatabase, isUser, keyOf, type Declared, type User } from "./kind";
import { waiting, type Outcome } from "./outcome";
import type { Login, Prepared } from "./secrets";
import { withdrawnUsers } from "./withdrawn";

export interface AskPorts {
  readonly agents: Pick<Agents, "accounts" | "putAccounts">;
  readonly log?: Log;
}

export type Answer =
  | { readonly report: AccountsReport }
  /** `isBrief` is set if the request failed for a probably transient reason, such as a failover. */
  | { readonly waits: (object: Declared) => Outcome; readonly isBrief?: true };

export interface Asked {
  /** The resources to create, update or drop in MySQL. */
  readonly open: readonly Declared[];
  /** All of the cluster's MySQLUsers and MySQLDatabases. */
  readonly objects: readonly Declared[];
  readonly prepared: ReadonlyMap<string, Prepared>;
  readonly place: ClusterAccess | undefined;
  readonly isPaused: boolean;
}

export async function ask(ports: AskPorts, asked: Asked): Promise<Answer> {
  const { open, place, isPaused } = asked;
  const name = open[0]?.spec.cluster ?? "";
  const { leader } = place ?? {};
  if (!place || !leader)
    return waits(isPaused ? `cluster ${name} to be unpaused` : `cluster ${name} to have a primary`);
  const { policy, logins, behindRouter, withdrawn = [] } = place;
  const users = [...wantedUsers(asked), ...withdrawnUsers(withdrawn, asked.objects)];
  const databases = open.filter(isDatabase).map(wantedDatabase);
  return put(ports, leader, {
    users,
    databases,
    ...(policy && { policy }),
    ...(logins && { logins }),
    ...(behindRouter && { behindRouter }),
  });
}

/**
 * Sends only the accounts to drop, so that they do not wait for the Secrets of other users. The agent leaves
 * accounts that the document omits unchanged.
 */
export async function askToRemove(ports: AskPorts, asked: Asked): Promise<void> {
  const leader = asked.place?.leader;
  const users = wantedUsers(asked).filter(({ present }) => !present);
  if (leader && users.length > 0) await put(ports, leader, { users });
}

type Content = Parameters<typeof documentOf>[1];

async function put({ agents, log }: AskPorts, leader: Leader, content: Content): Promise<Answer> {
  const { name, address, credentials, clusterId } = leader;
  const wanted = documentOf(clusterId, content);
  const count = (content.users ?? []).length + (content.databases ?? []).length;
  try {
    const held = await agents.accounts(address, credentials, count);
    if (held.revision === wanted.revision) return { report: held };
    return { report: await agents.putAccounts(address, credentials, wanted) };
  } catch (error) {
    if (error instanceof OldAgent)
      return waits(`the agent of ${name} to be updated to a release that supports account management`);
    log?.warn(
      { agent: name, error: errorText(error) },
      "failed to send the declared accounts and databases to the agent",
    );
    const what = `the agent of ${name} to accept the change: ${errorText(error)}`;
    return { ...waits(what), isBrief: true };
  }
}

function wantedUsers({ open, objects, prepared }: Asked): readonly WantedUser[] {
  const staying = new Set(objects.filter(isUser).filter(isWanted).map(accountName));
  return open.filter(isUser).flatMap((user) => {
    const login = prepared.get(keyOf(user));
    const ready = login && "record" in login && isWhole(user, login) ? login : undefined;
    const wanted = wantedUser(user, ready?.record.hashes ?? [], ready?.subject);
    if (wanted.present) return ready ? [wanted] : [];
    // The agent knows only the owners in the document, so the account of an omitted owner would look unowned
    // and could be adopted and dropped.
    return [{ ...wanted, adopt: wanted.adopt && !staying.has(wanted.name) }];
  });
}

/** Without its certificate's subject, the account would accept any client certificate. */
const isWhole = ({ spec }: User, { subject }: Login): boolean =>
  spec.clientCertificate !== true || subject !== undefined;

const waits = (what: string): Extract<Answer, { waits: unknown }> => ({
  waits: (object) => waiting(object, "ClusterUnavailable", `Waiting for ${what}.${wayOut(object)}`),
});

export const wayOut = (object: Declared): string =>
  object.metadata.deletionTimestamp === undefined
    ? ""
    : " To delete this resource immediately without changing MySQL, set spec.deletionPolicy: retain.";
