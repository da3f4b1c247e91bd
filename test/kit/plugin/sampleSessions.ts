/** Sessions as an agent reports them. */
import type { Session, SessionList } from "../../../api/wire/sessions";

export const buildSession = (fields: Partial<Session>): Session => ({
  id: 1,
  user: "app",
  host: "10.0.0.7",
  command: "Query",
  state: "executing",
  seconds: 30,
  ageSeconds: 30,
  depth: 0,
  isProtected: false,
  ...fields,
});

const waitsFor = "a metadata lock on table shop.orders";

/** The idle session 41 blocks an ALTER, behind which seven queries wait. Session 60 is idle and harmless. */
export const BLOCKED_ALTER: SessionList = {
  serverStartedAt: 1_795_000_000,
  hasPerformanceSchema: true,
  sessions: [
    buildSession({
      id: 41,
      user: "reports",
      command: "Sleep",
      transactionStartedAt: Date.parse("2026-11-21T11:48:00Z") / 1_000,
      ageSeconds: 720,
      statement: "SELECT * FROM orders WHERE id = 7",
    }),
    buildSession({
      id: 42,
      depth: 1,
      blockedBy: 41,
      waitsFor,
      digest: "1f0c55e2aa",
      statement: "ALTER TABLE orders ADD note TEXT",
    }),
    ...[50, 51, 52, 53, 54, 55, 56].map((id) =>
      buildSession({
        id,
        depth: 2,
        blockedBy: 42,
        waitsFor,
        digest: "8a2d3739bb",
        statement: "SELECT * FROM orders",
      }),
    ),
    buildSession({ id: 60, command: "Sleep", seconds: 9_000, ageSeconds: undefined }),
  ],
};
