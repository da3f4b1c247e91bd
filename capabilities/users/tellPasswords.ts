/**
 * Sends the passwords of MySQLUsers to every member's agent, which logs each account in once to fill its
 * mysqld's authentication cache (docs/adr/0011). Agents keep passwords only in memory, so a restarted agent
 * receives all of them again.
 */
import type { PasswordsAnswer } from "../../api/wire/passwords";
import { errorText } from "../../api/kinds/errorText";
import { OldAgent, type AgentAddress, type Agents } from "../../agentClient/agents";
import type { Log } from "../../kube/log";
import type { ClusterAccess } from "./reconciler";
import type { Prepared } from "./secrets";

export type PasswordAgents = Pick<Agents, "putPasswords">;

interface Told {
  readonly since: string;
  readonly hashes: Set<string>;
  readonly usedMs: number;
}

/** An agent that has not been contacted for this long is assumed to be gone. */
const UNUSED_MS = 600_000;

/** Each password adds about 150 bytes. */
const TOGETHER = 1_000;

export class ToldAgents {
  /** Keyed by the agent's host name. */
  private readonly told = new Map<string, Told>();

  constructor(
    private readonly agents: PasswordAgents,
    private readonly log?: Log,
  ) {}

  /** A failure of one agent blocks nothing else. The next reconcile retries it. */
  async tell({ leader, members = [] }: ClusterAccess, logins: Iterable<Prepared>): Promise<void> {
    if (!leader) return;
    const all = [...logins].flatMap((login) => ("passwords" in login ? Object.entries(login.passwords) : []));
    if (all.length === 0) return;
    const { clusterId, credentials } = leader;
    const tellOne = async (address: AgentAddress): Promise<void> => {
      const ask = (some: typeof all): Promise<PasswordsAnswer> =>
        this.agents.putPasswords(address, credentials, { clusterId, passwords: Object.fromEntries(some) });
      await this.tellAgent(address.host, all, ask);
    };
    await Promise.all(
      members.map((address) =>
        tellOne(address).catch((error: unknown) => {
          if (error instanceof OldAgent) return;
          this.log?.warn(
            { agent: address.host, error: errorText(error) },
            "failed to send account passwords to the agent",
          );
        }),
      ),
    );
  }

  private async tellAgent(
    agent: string,
    all: readonly (readonly [string, string])[],
    ask: (some: [string, string][]) => Promise<PasswordsAnswer>,
  ): Promise<void> {
    const news = (): [string, string][] => {
      const hashes = this.told.get(agent)?.hashes;
      return all.filter(([hash]) => hashes?.has(hash) !== true).map(([hash, password]) => [hash, password]);
    };
    let some = news().slice(0, TOGETHER);
    do {
      const { since } = await ask(some);
      const before = this.told.get(agent);
      const hashes = before?.since === since ? before.hashes : new Set<string>();
      some.forEach(([hash]) => hashes.add(hash));
      this.told.delete(agent);
      this.told.set(agent, { since, hashes, usedMs: performance.now() });
      some = news().slice(0, TOGETHER);
    } while (some.length > 0);
    this.forget(performance.now() - UNUSED_MS);
  }

  /** Relies on the map being ordered from least to most recently used. */
  private forget(beforeMs: number): void {
    for (const [agent, { usedMs }] of this.told) {
      if (usedMs >= beforeMs) return;
      this.told.delete(agent);
    }
  }
}
