import { expect, test } from "vitest";
import { isOverdue, selectReaderSessions, StaleReaderGate } from "./staleReaders";

test("selects the application's sessions, with the age of what each is reading", () => {
  const session = (Id: number, change: object = {}) => ({
    Id,
    User: "app",
    Host: "10.0.0.7:40000",
    Command: "Sleep",
    seconds: 3,
    ...change,
  });
  const processlist = [
    session(1),
    session(2, { Command: "Query" }),
    session(3, { Command: "Query" }),
    session(4, { User: "exporter" }),
    session(5, { User: "system user" }),
    session(6, { Host: "localhost" }),
    session(7, { Command: "Binlog Dump GTID" }),
    session(8, { Command: "Killed" }),
    session(9),
    session(10),
  ];
  const [snapshots, dumps, locks] = [[{ id: 3, seconds: 40 }], [{ id: 9 }], [{ id: 10 }]];
  expect(selectReaderSessions([processlist, snapshots, dumps, locks], ["exporter"])).toEqual([
    { id: 1, user: "app", readingSeconds: undefined },
    { id: 2, user: "app", readingSeconds: 3 },
    { id: 3, user: "app", readingSeconds: 40 },
    { id: 7, user: "app", readingSeconds: Infinity },
    { id: 9, user: "app", readingSeconds: Infinity },
    { id: 10, user: "app", readingSeconds: Infinity },
  ]);
});

test.each([
  { name: "is idle", readingSeconds: undefined, isClosed: true },
  { name: "began to read just before the deadline", readingSeconds: 60, isClosed: false },
  { name: "began to read after the deadline", readingSeconds: 59, isClosed: true },
])("a session that $name is closed: $isClosed", ({ readingSeconds, isClosed }) => {
  expect(isOverdue({ readingSeconds }, 60_900)).toBe(isClosed);
});

test.each([false, true])("the exporter is refused and disconnected only if cut off: %s", async (isCutOff) => {
  const statements: string[] = [];
  const respond = (sql: string) => {
    statements.push(sql);
    if (sql.includes("Select_priv")) return [{ user: "mysqld_exporter", host: "%" }];
    const session = { Id: 7, User: "mysqld_exporter", Host: "10.0.0.7:40000", Command: "Sleep" };
    return /processlist\b(?!_)/i.test(sql) ? [session] : [];
  };
  const gate = new StaleReaderGate({
    session: () => ({ batch: async (all) => all.map(respond) }),
    listOwnUsers: async () => [],
    changeInitConnect: (change) => change(),
    log: () => undefined,
  });
  await gate.refuse({ admitsMonitors: false, isCutOff });
  expect(statements.at(-1)?.includes(Buffer.from("mysqld_exporter@%").toString("hex"))).toBe(!isCutOff);
  await gate
    .createEviction({ newSessions: "all", interruptsReads: isCutOff, isCancelled: () => false })
    .closeSessions();
  expect(statements.includes("KILL CONNECTION 7")).toBe(isCutOff);
});
