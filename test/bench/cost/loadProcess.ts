/** Runs load.ts as a child process and sends it one request at a time. */
import { join } from "node:path";
import { createInterface } from "node:readline";
import { SANDBOX_CONTROL_PLANE } from "../../../sandbox/config";
import { spawnInNetns } from "../../../sandbox/kube";
import { awaitWithTimeout } from "../../kit/waits";
import type { WriteLoadResult, WriteLoadRequest } from "./load";

/** The load generator process, which runs in the cluster's network. */
export class WriteLoadProcess {
  private readonly child = spawnInNetns(
    SANDBOX_CONTROL_PLANE.netns,
    [process.execPath, "--import", "tsx", join(__dirname, "load.ts")],
    { cwd: join(__dirname, "../../..") },
  );
  private stderr = "";
  private onResponse: ((line: string) => void) | undefined;
  private onExit: ((cause: Error) => void) | undefined;

  constructor() {
    this.child.once("exit", () =>
      this.onExit?.(new Error(`the load generator exited: ${this.stderr.slice(0, 500)}`)),
    );
    this.child.stderr?.on("data", (chunk: Buffer) => (this.stderr += chunk.toString()));
    if (this.child.stdout) {
      createInterface({ input: this.child.stdout }).on("line", (line) => this.onResponse?.(line));
    }
  }

  async runLoad(request: WriteLoadRequest): Promise<WriteLoadResult> {
    const response = new Promise<string>((done, fail) => {
      this.onResponse = done;
      this.onExit = fail;
    });
    this.child.stdin?.write(`${JSON.stringify(request)}\n`);
    return JSON.parse(
      await awaitWithTimeout(request.durationMs + request.warmUpMs + 30_000, response),
    ) as WriteLoadResult;
  }

  end(): void {
    this.child.stdin?.end();
  }
}
