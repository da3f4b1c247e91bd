/** Tracks the agent's own logins under users' names (users/logins/), so that the audit log omits them. */

/** The logs are read every second, and the agent may log in to every account between two reads. */
const MAX_LOGINS = 10_000;

export class AuditExcludedLogins {
  /** User names by connection id. */
  private readonly users = new Map<number, string>();

  add(id: number, user: string): void {
    this.users.set(id, user);
    const [oldest = id] = this.users.keys();
    if (this.users.size > MAX_LOGINS) this.users.delete(oldest);
  }

  has(id: number, user: string): boolean {
    return this.users.get(id) === user;
  }

  /** Call this when mysqld exits, because the next mysqld reuses the connection ids. */
  clear(): void {
    this.users.clear();
  }
}
