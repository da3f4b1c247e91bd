/** The agent's own logins under other people's names (users/logins/): an audit must not take them for theirs. */

/** The logs are read each second; all accounts of a cluster may be let in meanwhile. */
const KEPT = 10_000;

export class BorrowedLogins {
  /** Connection id → the account's name. */
  private readonly users = new Map<number, string>();

  note(id: number, user: string): void {
    this.users.set(id, user);
    const [oldest = id] = this.users.keys();
    if (this.users.size > KEPT) this.users.delete(oldest);
  }

  has(id: number, user: string): boolean {
    return this.users.get(id) === user;
  }

  /** The next mysqld gives the same ids to others. */
  forget(): void {
    this.users.clear();
  }
}
