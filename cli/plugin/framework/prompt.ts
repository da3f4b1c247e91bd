import { createInterface } from "node:readline/promises";

/** Reads one line from the terminal. Returns undefined if there is no terminal or the user aborts. */
export async function promptOnTerminal(question: string, signal: AbortSignal): Promise<string | undefined> {
  if (!process.stdin.isTTY) return undefined;
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const closed = new AbortController();
  // The terminal is in raw mode, so readline receives Ctrl-C and Ctrl-D and must abort the prompt itself.
  lines.on("SIGINT", () => process.emit("SIGINT"));
  lines.on("close", () => closed.abort());
  try {
    return await lines.question(question, { signal: AbortSignal.any([signal, closed.signal]) });
  } catch {
    return undefined;
  } finally {
    lines.close();
  }
}
