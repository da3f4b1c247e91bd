/**
 * Tells the passwords of declared accounts to every member's agent, which lets each account in once at its
 * own mysqld (docs/adr/0011). An agent keeps them in memory alone: one that has started again is told all of
 * them anew.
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

/** An agent that nobody has told anything for so long is gone. */
const UNUSED_MS = 600_000;

/** Of a request; one has some 150 bytes. */
const TOGETHER = 1_000;

export class ToldAgents {
  /** By the agent's name. */
  private readonly told = new Map<string, Told>();

  constructor(
    private readonly agents: PasswordAgents,
    private readonly log?: Log,
  ) {}

  /** An agent that does not take them stops nobody: the next look tells it again. */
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
          this.log?.warn({ agent: address.host, error: errorText(error) }, "passwords not told");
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

  /** The longest unused stand first. */
  private forget(beforeMs: number): void {
    for (const [agent, { usedMs }] of this.told) {
      if (usedMs >= beforeMs) return;
      this.told.delete(agent);
    }
  }
}
