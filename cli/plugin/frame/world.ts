/**
 * The real terminal and processes. Modules that few commands need are loaded on demand, which halves the
 * plugin's startup time.
 */
import { writeFileSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import type { Sink } from "./output";
import type { Program } from "./program";
import type { Verb, World } from "./verb";

const sinkOf = (stream: NodeJS.WriteStream): Sink => ({
  write: (text) => void stream.write(text),
  get isTerminal() {
    return stream.isTTY === true;
  },
  get columns() {
    return stream.isTTY ? stream.columns : undefined;
  },
});

export function worldOf(program: Program, verbs: readonly Verb[]): World {
  const interrupt = new AbortController();
  // A second Ctrl-C gets the default handler, which terminates the process.
  process.once("SIGINT", () => interrupt.abort());
  // EPIPE means that the reader, such as `head`, has closed the pipe.
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code === "EPIPE") process.exit(0);
    throw error;
  });
  const { signal } = interrupt;
  return {
    environment: process.env,
    out: sinkOf(process.stdout),
    err: sinkOf(process.stderr),
    get inputIsTerminal() {
      return process.stdin.isTTY === true;
    },
    nowMs: Date.now,
    signal,
    pause: (ms) => wait(ms, undefined, { signal }).catch(() => undefined),
    ask: async (question) => (await import("./question")).ask(question, signal),
    run: async (command, words) => (await import("./processes")).runHere(command, words),
    read: async (command, words, input) => (await import("./processes")).runBeside(command, words, input),
    save,
    connect: async (common, warned) => {
      const { connectionOf } = await import("./kubeconfig");
      return connectionOf(common, process.env, { warned, ...program });
    },
    program,
    verbs,
  };
}

async function save(path: string, content: Buffer): Promise<boolean> {
  try {
    writeFileSync(path, content, { flag: "wx", mode: 0o600 });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}
