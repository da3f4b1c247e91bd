/** Continuously opens connections to the proxy's write ports, and checks that none reaches a replica. */
import { PROXY_PORTS } from "../../api/wire/proxy";
import { sleep } from "../../testkit/waits";
import { behind, enter, type Behind, type DoorName } from "../process/crowd";
import type { Pod } from "./pod";

const PAUSE_MS = 500;

/** Returns the server that a new connection reaches. Throws if the connection fails. */
export async function visit(host: string, door: DoorName): Promise<Behind> {
  const connection = await enter(host, door);
  return behind(connection, door).finally(() => connection.destroy());
}

export class Newcomers {
  answered = 0;
  readonly wrong: string[] = [];
  private isOver = false;

  constructor(
    private readonly pod: Pod,
    doors: readonly DoorName[],
  ) {
    for (const door of doors) if (door !== "read") void this.come(door);
  }

  stop(): void {
    this.isOver = true;
  }

  private async come(door: DoorName): Promise<void> {
    for (; !this.isOver; await sleep(PAUSE_MS)) {
      const cameAt = performance.now();
      const found = await visit(this.pod.host, door).catch(() => undefined);
      // A Service would not route connections to a pod that is not ready.
      if (found === undefined || cameAt < this.pod.readySince) continue;
      this.answered += 1;
      if (found.isReplica)
        this.wrong.push(`a new connection to port ${PROXY_PORTS[door]} was routed to replica ${found.uuid}`);
    }
  }
}
