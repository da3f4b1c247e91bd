/** The host on which clients run and from which pods are reached. */
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { SANDBOX_CONTROL_PLANE } from "../../../sandbox/config";
import { spawnInNetns } from "../../../sandbox/kube";
import {
  fetchAgentStatus,
  readInstanceData,
  type ApplicationCredentials,
  type InstanceDataRequest,
  type InstanceDataSnapshot,
} from "./member";

export interface ClientHost {
  /** Returns epoch milliseconds on the clock that the clients use in their log. */
  readonly now: () => number;
  /** Starts the load generator (client.ts), which then waits for its settings. */
  readonly startClient: () => ChildProcess;
  /** See member.ts. */
  readonly fetchAgentStatus: (ip: string, timeoutMs: number) => Promise<MemberStatus | undefined>;
  /** See member.ts. */
  readonly readInstanceData: (
    access: ApplicationCredentials,
    request: InstanceDataRequest,
  ) => Promise<InstanceDataSnapshot>;
}

/**
 * Clients run in the control plane's network namespace. All pods of a node together have the CPU weight of
 * one process (see sandbox/cgroups.ts).
 */
const sandbox: ClientHost = {
  now: Date.now,
  startClient: () => {
    const command = [process.execPath, "--import", "tsx", join(__dirname, "client.ts")];
    return spawnInNetns(SANDBOX_CONTROL_PLANE.netns, command, { cwd: CHECKOUT_ROOT });
  },
  fetchAgentStatus,
  readInstanceData,
};

export const getClientHost = (): ClientHost => sandbox;
