/** The host on which clients run and from which pods are reached. */
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { CHECKOUT } from "../../scripts/lib/directories";
import { CONTROL_PLANE } from "../../sandbox/config";
import { inNamespace } from "../../sandbox/kube";
import { askAgent, readCopy, type Access, type CopyRequest, type DataCopy } from "./member";

export interface ClientHost {
  /** Epoch ms by the clock that the clients log with. */
  readonly now: () => number;
  /** The clients' process (client.ts); it waits for its settings. */
  readonly startClient: () => ChildProcess;
  /** As in member.ts. */
  readonly askAgent: (ip: string, timeoutMs: number) => Promise<MemberStatus | undefined>;
  /** As in member.ts. */
  readonly readCopy: (access: Access, asked: CopyRequest) => Promise<DataCopy>;
}

/**
 * In the control plane's network. A node's pods together have the CPU weight of one process
 * (sandbox/cgroups.ts).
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
