/** Runs load.ts as a child process and sends it one request at a time. */
import { join } from "node:path";
import { createInterface } from "node:readline";
import { CONTROL_PLANE } from "../../sandbox/config";
import { inNamespace } from "../../sandbox/kube";
import { limit } from "../../testkit/waits";
import type { LoadAnswer, LoadOrder } from "./load";

/** The load generator process, which runs in the cluster's network. */
export class Loader {
  private readonly child = inNamespace(
    CONTROL_PLANE.netns,
    [process.execPath, "--import", "tsx", join(__dirname, "load.ts")],
    { cwd: join(__dirname, "..", "..") },
  );
  private errors = "";
  private waiting: ((line: string) => void) | undefined;
  private broken: ((cause: Error) => void) | undefined;

  constructor() {
    this.child.once("exit", () =>
      this.broken?.(new Error(`the load generator exited: ${this.errors.slice(0, 500)}`)),
    );
    this.child.stderr?.on("data", (chunk: Buffer) => (this.errors += chunk.toString()));
    if (this.child.stdout) {
      createInterface({ input: this.child.stdout }).on("line", (line) => this.waiting?.(line));
    }
  }

  async load(wanted: LoadOrder): Promise<LoadAnswer> {
    const answer = new Promise<string>((done, fail) => {
      this.waiting = done;
      this.broken = fail;
    });
    this.child.stdin?.write(`${JSON.stringify(wanted)}\n`);
    return JSON.parse(await limit(wanted.ms + wanted.warmMs + 30_000, answer)) as LoadAnswer;
  }

  end(): void {
    this.child.stdin?.end();
  }
}
