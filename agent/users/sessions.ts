/** MySQL keeps the connections of a dropped account open, with all their privileges. */
import { escape } from "mysql2";
import { killOther, type Session } from "../mysqld/session";

const LIMIT_MS = 10_000;

/** Kills the connections of those `users` that have no account left for any host. */
export async function endSessions(session: Session, users: readonly string[]): Promise<void> {
  if (users.length === 0) return;
  const all = users.map((user) => escape(user)).join(", ");
  const [left = [], open = []] = await session.batch(
    [
      `SELECT user user FROM mysql.user WHERE user IN (${all})`,
      `SELECT id id, user user FROM information_schema.processlist WHERE user IN (${all})`,
    ],
    LIMIT_MS,
  );
  const orphans = open.filter(({ user }) => !left.some((one) => one["user"] === user));
  for (const { id } of orphans) await killOther((sql) => session.query(sql, LIMIT_MS), Number(id));
}
