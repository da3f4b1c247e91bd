/**
 * Sends the passwords of MySQLUsers to every member's agent, which logs each account in once to fill its
 * mysqld's authentication cache (docs/adr/0011). Agents keep passwords only in memory, so a restarted agent
 * receives all of them again.
 */
import type { PasswordsResponse } from "../../../api/wire/passwords";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { AgentAddress, AgentClient } from "../../../lib/agentClient/client";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { ClusterAccountContext } from "./clusterContext";
import type { UserSecretsResult } from "./secrets";

export type AgentPasswordClient = Pick<AgentClient, "putPasswords">;

interface SentPasswords {
  readonly agentProcessId: string;
  readonly hashes: Set<string>;
  readonly lastUsedMs: number;
}

/** An agent that has not been contacted for this long is assumed to be gone. */
const AGENT_EXPIRY_MS = 600_000;

/** Each password adds about 150 bytes. */
const MAX_PASSWORDS_PER_REQUEST = 1_000;

export class PasswordDistributor {
  /** Keyed by the agent's host name. */
  private readonly sentByAgent = new Map<string, SentPasswords>();

  constructor(
    private readonly agents: AgentPasswordClient,
    private readonly log?: ControllerLogger,
  ) {}

  /** A failure of one agent blocks nothing else. The next reconcile retries it. */
  async distribute(
    { leader, members = [] }: ClusterAccountContext,
    logins: Iterable<UserSecretsResult>,
  ): Promise<void> {
    if (!leader) return;
    const all = [...logins].flatMap((login) => ("passwords" in login ? Object.entries(login.passwords) : []));
    if (all.length === 0) return;
    const { clusterId, credentials } = leader;
    const sendToMember = async (address: AgentAddress): Promise<void> => {
      const send = (batch: typeof all): Promise<PasswordsResponse> =>
        this.agents.putPasswords(address, credentials, { clusterId, passwords: Object.fromEntries(batch) });
      await this.sendMissing(address.host, all, send);
    };
    await Promise.all(
      members.map((address) =>
        sendToMember(address).catch((error: unknown) => {
          this.log?.warn(
            { agent: address.host, error: getErrorMessage(error) },
            "failed to send account passwords to the agent",
          );
        }),
      ),
    );
  }

  private async sendMissing(
    agent: string,
    all: readonly (readonly [string, string])[],
    send: (batch: [string, string][]) => Promise<PasswordsResponse>,
  ): Promise<void> {
    const listUnsent = (): [string, string][] => {
      const hashes = this.sentByAgent.get(agent)?.hashes;
      return all.filter(([hash]) => hashes?.has(hash) !== true).map(([hash, password]) => [hash, password]);
    };
    let batch = listUnsent().slice(0, MAX_PASSWORDS_PER_REQUEST);
    do {
      const { since: agentProcessId } = await send(batch);
      const before = this.sentByAgent.get(agent);
      const hashes = before?.agentProcessId === agentProcessId ? before.hashes : new Set<string>();
      batch.forEach(([hash]) => hashes.add(hash));
      this.sentByAgent.delete(agent);
      this.sentByAgent.set(agent, { agentProcessId, hashes, lastUsedMs: performance.now() });
      batch = listUnsent().slice(0, MAX_PASSWORDS_PER_REQUEST);
    } while (batch.length > 0);
    this.evictUnused(performance.now() - AGENT_EXPIRY_MS);
  }

  /** Relies on the map being ordered from least to most recently used. */
  private evictUnused(beforeMs: number): void {
    for (const [agent, { lastUsedMs }] of this.sentByAgent) {
      if (lastUsedMs >= beforeMs) return;
      this.sentByAgent.delete(agent);
    }
  }
}
