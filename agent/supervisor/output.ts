/** Forwards a child process's output to the pod's log, formatting each line (logFormat.ts). */
import type { Readable } from "node:stream";
import type { PodLogFormatter } from "./logFormat";

const MAX_LINE_LENGTH = 64 * 1024;

/** Reads `from` to its end and passes each line to `onLine` and `print`. Overlong lines are split. */
export function forwardOutputLines(
  from: Readable,
  print: (line: string) => void,
  onLine: (line: string) => void = () => undefined,
): void {
  let rest = "";
  from.setEncoding("utf8");
  from.on("data", (chunk: string) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    if (rest.length > MAX_LINE_LENGTH) {
      lines.push(rest);
      rest = "";
    }
    for (const line of lines) {
      onLine(line);
      print(line);
    }
  });
  from.on("end", () => {
    if (rest !== "") print(rest);
  });
  from.on("error", () => undefined);
}

export const createPodLogPrinter =
  (
    formatter: PodLogFormatter,
    name: Parameters<PodLogFormatter["formatLine"]>[0],
    to: NodeJS.WritableStream,
  ) =>
  (line: string): void => {
    const text = formatter.formatLine(name, line);
    if (text !== undefined) to.write(`${text}\n`);
  };
