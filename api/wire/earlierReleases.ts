/**
 * Detects the features of agents from 0.1.0 and 0.2.0, which run alongside current agents during an upgrade.
 * A missing field indicates a missing feature. In addition to the checks below:
 * - 0.1.0 has no /v1/accounts or /v1/restore. Its status has no `certificates`, `purged` or `ports` (members
 * connect to port 3306), and it does not publish a second address family.
 * - Neither release has /v1/passwords.
 *
 * test/unit/released/messages.test.ts contains their messages and validators. Pure.
 */
import type { MemberStatus, DynamicOptionsStatus } from "./memberStatus";

/** Agents up to 0.5.0 serve swapped data without waiting for the commit, and cannot revoke or undo a swap. */
export const agentAwaitsSwapCommit = ({ safetyLevel = 0 }: Pick<MemberStatus, "safetyLevel">): boolean =>
  safetyLevel >= 3;

/** 0.1.0 recognises unchanged accounts only by SHA-256, and would recreate all of them. */
export const agentSupportsScrypt = (status: Pick<MemberStatus, "readsScrypt">): boolean =>
  status.readsScrypt === true;

/** 0.1.0 and 0.2.0 do not reset options that were removed from the spec. */
export const agentResetsRemovedOptions = ({ takesBack }: DynamicOptionsStatus): boolean => takesBack === true;

/** Agents before 0.4.0 silently skip every Group Replication option when they set options online. */
export const agentSetsGroupOptions = ({ agentVersion = "" }: Pick<MemberStatus, "agentVersion">): boolean =>
  !/^0\.[1-3]\./.test(agentVersion);
