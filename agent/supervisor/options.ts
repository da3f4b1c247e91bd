/** The agent's command line: `args`, followed by the bundle if it runs from one. */
export interface AgentCommand {
  readonly args: readonly string[];
  readonly bundle?: string;
}

/** The supervisor's settings, all from its environment; the defaults are those of the pod. */
export interface SupervisorOptions {
  readonly socket: string;
  readonly agent: AgentCommand;
  /** How long a shutdown may take before mysqld is killed. Below the pod's terminationGracePeriodSeconds. */
  readonly shutdownLimitMs: number;
  /** The length of the lease when the watchdog is armed before the first heartbeat. */
  readonly watchdogGraceMs: number;
  readonly usesMemoryHolder: boolean;
}

/**
 * A small heap keeps the agent at about 100 MB resident, of which Node.js itself is 52 MB (Node 24, idle).
 * With V8's defaults it grows to 135-175 MB within a minute. Disabling the optimising compilers would save 10
 * MB but cost a sixth more CPU; --optimize-for-size would save 3 MB but slow down failovers.
 */
const AGENT_HEAP_FLAGS = ["--max-semi-space-size=1", "--max-old-space-size=96"];

/** @throws Error that names the malformed variable */
export function readSupervisorOptions(
  env: NodeJS.ProcessEnv,
  execPath: string,
  directory: string,
): SupervisorOptions {
  return {
    socket: env["PORPOISE_SUPERVISOR_SOCKET"] ?? "/run/mysqld/supervisor.sock",
    agent: parseAgentCommand(env["PORPOISE_AGENT_COMMAND"]) ?? {
      args: [execPath, ...AGENT_HEAP_FLAGS],
      bundle: `${directory}/agent.js`,
    },
    shutdownLimitMs: readMilliseconds(env, "PORPOISE_SHUTDOWN_LIMIT_MS", 50_000),
    watchdogGraceMs: readMilliseconds(env, "PORPOISE_WATCHDOG_GRACE_MS", 1_000),
    usesMemoryHolder: env["PORPOISE_HOLDER"] !== "off",
  };
}

/** A JSON array of strings, so that arguments need no shell. */
function parseAgentCommand(text: string | undefined): AgentCommand | undefined {
  if (text === undefined) return undefined;
  const parsed: unknown = JSON.parse(text);
  const args = Array.isArray(parsed) ? parsed.filter((arg): arg is string => typeof arg === "string") : [];
  if (args.length === 0) throw new Error("PORPOISE_AGENT_COMMAND must be a JSON array of strings");
  return { args };
}

function readMilliseconds(env: NodeJS.ProcessEnv, name: string, fallback: number): number {
  const text = env[name];
  if (text === undefined) return fallback;
  if (!/^\d+$/.test(text)) throw new Error(`${name} must be a whole number of milliseconds; got "${text}"`);
  return Number(text);
}
