/**
 * Data-safety fixes in the agent. Each agent reports the highest level it has, and the controller replaces an
 * agent that lacks one. A release with such a fix adds it here under a new level. Release 0.7.0 has level 4. Pure.
 */
import type { MemberStatus } from "./memberStatus";

const SAFETY_FIXES = [
  { level: 5, risk: "a revocation waits for a grant on a missing table" },
  { level: 5, risk: "a removed host can log in if it defines a view, routine, trigger or event" },
  { level: 5, risk: "the promotion of a replica cluster brings back a replaced password" },
  { level: 5, risk: "sessions through the binlog Service are not audited" },
  { level: 5, risk: "a former primary forwards clients without regard to their accounts' hosts" },
  { level: 5, risk: "an encrypted member writes plain rows to its volume" },
  { level: 5, risk: "read pools and accounts with PROCESS read from stale replicas" },
  { level: 5, risk: "an early purge removes binary logs that a CDC client needs after a failover" },
] as const;

export const AGENT_SAFETY_LEVEL = Math.max(...SAFETY_FIXES.map(({ level }) => level));

/** Describes what can go wrong under an agent because of the fixes that it lacks. */
export const listUnfixedRisks = ({ safetyLevel = 0 }: Pick<MemberStatus, "safetyLevel">): string[] =>
  SAFETY_FIXES.filter(({ level }) => level > safetyLevel).map(({ risk }) => risk);
