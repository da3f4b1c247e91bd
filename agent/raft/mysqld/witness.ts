/**
 * The mysqld interface for a witness, which never runs mysqld. It still uses the supervisor for shutdowns and
 * bundle updates.
 */
import type { RaftEvent } from "../core/types";
import type { RaftMysqld } from ".";
import { SupervisorClient } from "../../mysqld/lifecycle/supervisorClient";
import { SUPERVISOR_COMMAND } from "../../supervisor/protocol";

export interface WitnessMysqldOptions {
  readonly supervisorSocket: string;
  log(text: string, fields?: Readonly<Record<string, unknown>>): void;
}

/** Connects to the supervisor. Every action fails, but the core requests none from a witness. */
export function createWitnessMysqldStub({ supervisorSocket, log }: WitnessMysqldOptions): RaftMysqld {
  let listener: (event: RaftEvent) => void = () => undefined;
  const supervisor = new SupervisorClient(supervisorSocket, {
    onExit: () => undefined,
    onShutdown: () => listener({ type: "shutdown" }),
    onLost: (error) => log("lost the connection to the supervisor", { error: error.message }),
  });
  return {
    start(term, { name: actionName }) {
      const reason = "a witness has no mysqld";
      setImmediate(() => listener({ type: "failed", term, actionName, reason }));
    },
    supersede: () => undefined,
    listen: (next) => void (listener = next),
    async inspect() {
      await supervisor.request({ do: "state" });
      return { mysqld: "down", writable: false, unsafeData: false };
    },
    renewLease: () => undefined,
    suspend: () => undefined,
    setWatchdogArmed: () => Promise.resolve(),
    setLeaderGtids: () => undefined,
    expectReceivers: () => undefined,
    stop: () => Promise.resolve(),
    findLongTransactions: () => Promise.resolve(undefined),
    snapshot: () => ({}),
    applyOnlineConfig: () => undefined,
    setDesiredAccounts: () => "a witness has no mysqld",
    inspectAccounts: () => Promise.reject(new Error("a witness has no accounts")),
    getAccountsReport: () => ({ isComplete: false, users: [], databases: [] }),
    listWithdrawals: () => Promise.reject(new Error("a witness has no accounts")),
    followWithdrawals: () => undefined,
    recordProxy: () => Promise.resolve(),
    listRefusedProxies: () => [],
    staleReaders: {
      refuse: () => Promise.resolve(),
      admit: () => Promise.resolve(),
      createEviction: () => ({ closeSessions: () => Promise.resolve(0) }),
    },
    addPasswords: () => 0,
    verificationSession: { runBatch: () => Promise.reject(new Error("a witness has no tables")) },
    diagnosticsSession: { runBatch: () => Promise.reject(new Error("a witness has no mysqld")) },
    persistentSession: { runBatch: () => Promise.reject(new Error("a witness has no mysqld")) },
    explain: () => Promise.resolve({ noPlan: "a witness has no mysqld" }),
    listOwnUsers: () => Promise.resolve([]),
    listStreamingUsers: () => [],
    isExcludedLogin: () => false,
    async setLogFormat(settings) {
      await supervisor.request({ do: SUPERVISOR_COMMAND.setLogSettings, settings }).catch(() => undefined);
    },
    checkUpgrade: () => Promise.resolve([]),
    setDelay: () => undefined,
    throttleCommits: () => undefined,
    setRootAccess: () => undefined,
    releaseEvents: () => undefined,
    setReadOnly: () => undefined,
    setSite: () => undefined,
    openLink: () => Promise.reject(new Error("a witness has no replication link")),
    handleSiteRequest: () => Promise.reject(new Error("a witness has no mysqld")),
    setStopped: () => undefined,
    testDisk: () => undefined,
    countRejectedLogins: () => Promise.resolve(0),
    getShutdownRemainingMs: () => 0,
    async tryBundle(path) {
      await supervisor.request({ do: SUPERVISOR_COMMAND.tryBundle, path });
    },
    readBundleRejection: async () => (await supervisor.request({ do: "state" })).refusedBundle,
  };
}
