/**
 * The mysqld interface for a witness, which never runs mysqld. It still uses the supervisor for shutdowns and
 * bundle updates.
 */
import type { Event } from "../raft/types";
import type { Mysql } from ".";
import { SupervisorClient } from "../mysqld/supervisorClient";

export interface WitnessOptions {
  readonly supervisorSocket: string;
  log(text: string, fields?: Readonly<Record<string, unknown>>): void;
}

/** Connects to the supervisor. Every action fails, but the core requests none from a witness. */
export function createWitnessMysql({ supervisorSocket, log }: WitnessOptions): Mysql {
  let listener: (event: Event) => void = () => undefined;
  const supervisor = new SupervisorClient(supervisorSocket, {
    onExit: () => undefined,
    onShutdown: () => listener({ type: "shutdown" }),
    onLost: (error) => log("lost the connection to the supervisor", { error: error.message }),
  });
  return {
    start(term, { verb }) {
      const reason = "a witness has no mysqld";
      setImmediate(() => listener({ type: "failed", term, verb, reason }));
    },
    supersede: () => undefined,
    listen: (next) => void (listener = next),
    async inspect() {
      await supervisor.request({ do: "state" });
      return { mysqld: "down", writable: false, unsafeData: false };
    },
    beat: () => undefined,
    watchdog: () => Promise.resolve(),
    setLeaderHolds: () => undefined,
    expectReceivers: () => undefined,
    stop: () => Promise.resolve(),
    unfinished: () => Promise.resolve(undefined),
    snapshot: () => ({}),
    applyOnlineConfig: () => undefined,
    declare: () => "a witness has no mysqld",
    declared: () => ({ isComplete: false, users: [], databases: [] }),
    know: () => 0,
    tables: { ask: () => Promise.reject(new Error("a witness has no tables")) },
    about: { ask: () => Promise.reject(new Error("a witness has no mysqld")) },
    often: { ask: () => Promise.reject(new Error("a witness has no mysqld")) },
    explain: () => Promise.resolve({ noPlan: "a witness has no mysqld" }),
    ownUsers: () => Promise.resolve([]),
    isBorrowed: () => false,
    async setOutput(settings) {
      await supervisor.request({ do: "output", settings }).catch(() => undefined);
    },
    gone: () => Promise.resolve([]),
    setDelay: () => undefined,
    slowCommits: () => undefined,
    setRootAccess: () => undefined,
    setReadOnly: () => undefined,
    setSite: () => undefined,
    openLink: () => Promise.reject(new Error("a witness has no replication link")),
    orderSite: () => Promise.reject(new Error("a witness has no mysqld")),
    setStopped: () => undefined,
    async tryBundle(path) {
      await supervisor.request({ do: "bundle", path });
    },
    refusedBundle: async () => (await supervisor.request({ do: "state" })).refusedBundle,
  };
}
