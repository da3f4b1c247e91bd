/** Merges the logs of all members in chronological order. */

interface Line {
  readonly time: string;
  readonly text: string;
}

const NOISE = new Set(["level", "time", "instance", "msg"]);

/** `logs` maps each member's name to the output of its supervisor, agent and mysqld. */
export function timeline(logs: Readonly<Record<string, string>>): string {
  const lines = Object.entries(logs).flatMap(([name, text]) =>
    text.split("\n").flatMap((line) => lineOf(name, line) ?? []),
  );
  lines.sort((a, b) => (a.time < b.time ? -1 : 1));
  return `${lines.map(({ time, text }) => `${time.slice(11, 23)} ${text}`).join("\n")}\n`;
}

function lineOf(name: string, line: string): Line | undefined {
  const mysqld = /^mysqld \| (\S+Z) (.*)$/.exec(line);
  if (mysqld?.[1] !== undefined)
    return /could not be resolved/.test(line)
      ? undefined
      : { time: mysqld[1], text: `${name} mysqld ${mysqld[2]?.slice(0, 200)}` };
  const fields = fieldsOf(line);
  if (fields === undefined) return undefined;
  const rest = Object.entries(fields).filter(([key]) => !NOISE.has(key));
  const told = JSON.stringify(Object.fromEntries(rest)).slice(0, 240);
  return { time: String(fields["time"]), text: `${name} ${String(fields["msg"])} ${told}` };
}

/**
 * Returns the JSON fields of a container log line, or undefined if the line is incomplete or not from the
 * agent.
 */
export function fieldsOf(line: string): Record<string, unknown> | undefined {
  const json = /^agent \| (\{.*\})$/.exec(line)?.[1];
  try {
    return json === undefined ? undefined : (JSON.parse(json) as Record<string, unknown>);
  } catch {
    return undefined; // The line was truncated when the agent was killed.
  }
}
