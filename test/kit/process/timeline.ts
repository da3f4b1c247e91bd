/** Merges the logs of all members in chronological order. */

interface Line {
  readonly time: string;
  readonly text: string;
}

const OMITTED_FIELDS = new Set(["level", "time", "instance", "msg"]);

/** `logs` maps each member's name to the output of its supervisor, agent and mysqld. */
export function mergeMemberLogs(logs: Readonly<Record<string, string>>): string {
  const lines = Object.entries(logs).flatMap(([name, text]) =>
    text.split("\n").flatMap((line) => parseLine(name, line) ?? []),
  );
  lines.sort((a, b) => (a.time < b.time ? -1 : 1));
  return `${lines.map(({ time, text }) => `${time.slice(11, 23)} ${text}`).join("\n")}\n`;
}

function parseLine(name: string, line: string): Line | undefined {
  const mysqld = /^mysqld \| (\S+Z) (.*)$/.exec(line);
  if (mysqld?.[1] !== undefined)
    return /could not be resolved/.test(line)
      ? undefined
      : { time: mysqld[1], text: `${name} mysqld ${mysqld[2]?.slice(0, 200)}` };
  const fields = parseAgentLogLine(line);
  if (fields === undefined) return undefined;
  const rest = Object.entries(fields).filter(([key]) => !OMITTED_FIELDS.has(key));
  const details = JSON.stringify(Object.fromEntries(rest)).slice(0, 240);
  return { time: String(fields["time"]), text: `${name} ${String(fields["msg"])} ${details}` };
}

/**
 * Returns the JSON fields of a container log line, or undefined if the line is incomplete or not from the
 * agent.
 */
export function parseAgentLogLine(line: string): Record<string, unknown> | undefined {
  const json = /^agent \| (\{.*\})$/.exec(line)?.[1];
  try {
    return json === undefined ? undefined : (JSON.parse(json) as Record<string, unknown>);
  } catch {
    return undefined; // The line was truncated when the agent was killed.
  }
}
