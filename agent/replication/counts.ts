/** Samples mysqld's connection usage and dirty pages every few seconds, for the status. */
import { connectionsUsedUp, readConnectionsUsedUp } from "../mysqld/connectionsUsedUp";
import { ownUsernames } from "../mysqld/gate";
import type { Server } from "../mysqld/server";
import type { MysqldSnapshot } from "../mysqld/snapshot";

const DIRTY = "SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_bytes_dirty'";
const EVERY_MS = 5_000;
const LIMIT_MS = 2_000;

type Counted = Pick<MysqldSnapshot, "crowd" | "dirtyBytes">;

export class Counts {
  last: Counted = {};
  private countedAt = -Infinity;

  constructor(private readonly server: Server) {}

  forget(): void {
    this.last = {};
    this.countedAt = -Infinity;
  }

  /** @throws the server's error */
  async look(): Promise<void> {
    const now = performance.now();
    if (now - this.countedAt < EVERY_MS) return;
    this.countedAt = now;
    const session = this.server.session("observe");
    const sql = readConnectionsUsedUp(await ownUsernames(this.server));
    await this.server.readMembersPort("observe", LIMIT_MS);
    // If a user has switched the performance schema off, this stays unknown.
    const crowd = await session.query(sql, LIMIT_MS).then(connectionsUsedUp, () => undefined);
    const [dirty] = await session.query(DIRTY, LIMIT_MS);
    this.last = { crowd, dirtyBytes: Number(dirty?.["Value"] ?? 0) };
  }
}
