/** The host on which clients run and from which pods are reached. */
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { CHECKOUT } from "../../scripts/lib/directories";
import { CONTROL_PLANE } from "../../sandbox/config";
import { inNamespace } from "../../sandbox/kube";
import { askAgent, readCopy, type Access, type CopyRequest, type DataCopy } from "./member";

export interface ClientHost {
  /** Returns epoch milliseconds on the clock that the clients use in their log. */
  readonly now: () => number;
  /** Starts the load generator (client.ts), which then waits for its settings. */
  readonly startClient: () => ChildProcess;
  /** See member.ts. */
  readonly askAgent: (ip: string, timeoutMs: number) => Promise<MemberStatus | undefined>;
  /** See member.ts. */
  readonly readCopy: (access: Access, asked: CopyRequest) => Promise<DataCopy>;
}

/**
 * Clients run in the control plane's network namespace. All pods of a node together have the CPU weight of
 * one process (see sandbox/cgroups.ts).
 */
const sandbox: ClientHost = {
  now: Date.now,
  startClient: () => {
    const command = [process.execPath, "--import", "tsx", join(__dirname, "client.ts")];
    return inNamespace(CONTROL_PLANE.netns, command, { cwd: CHECKOUT });
  },
  askAgent,
  readCopy,
};

export const clientHost = (): ClientHost => sandbox;
