/**
 * Reports a Job's progress in an annotation on its pod, which the controller reads, or on standard output.
 */
import { readFile } from "node:fs/promises";
import { request } from "node:https";
import { join } from "node:path";
import { JOB_PROGRESS_ANNOTATION, type JobProgress } from "../../../api/wire/jobProgress";
import { POD_ENV } from "../../../api/wire/paths";

type Phase = JobProgress["phase"];

export interface JobProgressTracker {
  /** Starts a new phase at 0 bytes. */
  phase(phase: Phase, totalBytes?: number): void;
  /** Adds to the bytes processed. */
  add(bytes: number): void;
  /** Sets the bytes processed. */
  at(bytes: number, totalBytes?: number): void;
  /** Describes the current step of the phase for users. */
  part?(part: string): void;
}

const REPORT_INTERVAL_MS = 2_000;
const REQUEST_TIMEOUT_MS = 5_000;
const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

export class JobProgressReporter implements JobProgressTracker {
  private current: JobProgress = { phase: "starting", bytes: 0, totalBytes: 0, bytesPerSecond: 0 };
  private before = { bytes: 0, at: performance.now() };
  private lastReported = "";
  private readonly timer = setInterval(() => void this.report(), REPORT_INTERVAL_MS).unref();

  constructor(private readonly publish: (progress: JobProgress) => Promise<void>) {}

  phase(phase: Phase, totalBytes = 0): void {
    this.current = { phase, bytes: 0, totalBytes, bytesPerSecond: 0 };
    this.before = { bytes: 0, at: performance.now() };
  }

  add(bytes: number): void {
    this.at(this.current.bytes + bytes);
  }

  at(bytes: number, totalBytes = this.current.totalBytes): void {
    this.current = { ...this.current, bytes, totalBytes };
  }

  part(part: string): void {
    this.current = { ...this.current, part };
  }

  close(): void {
    clearInterval(this.timer);
  }

  /** Never rejects: a backup does not fail because its progress cannot be reported. */
  private async report(): Promise<void> {
    const [{ bytes }, at] = [this.current, performance.now()];
    const seconds = (at - this.before.at) / 1_000;
    const bytesPerSecond = Math.max(0, Math.round((bytes - this.before.bytes) / seconds));
    this.before = { bytes, at };
    this.current = { ...this.current, bytesPerSecond };
    const text = JSON.stringify(this.current);
    if (text === this.lastReported) return;
    this.lastReported = text;
    await this.publish(this.current).catch(() => undefined);
  }
}

/**
 * Returns a function that writes a value to an annotation on this pod, or to standard output outside a pod.
 */
export function createPodAnnotationWriter(
  env: Readonly<Record<string, string | undefined>>,
  annotation = JOB_PROGRESS_ANNOTATION,
): (value: object) => Promise<void> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = env;
  const [namespace, pod] = [env[POD_ENV.namespace], env[POD_ENV.pod]];
  if (host === undefined || namespace === undefined || pod === undefined)
    return (value) => Promise.resolve(console.log(JSON.stringify(value)));
  return async (value) => {
    const annotations = { [annotation]: JSON.stringify(value) };
    const [ca, token] = await Promise.all(
      ["ca.crt", "token"].map((name) => readFile(join(SERVICE_ACCOUNT, name), "utf8")),
    );
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}`;
    const headers = {
      authorization: `Bearer ${token?.trim()}`,
      "content-type": "application/merge-patch+json",
    };
    await patch({ host, port, path, ca, headers }, JSON.stringify({ metadata: { annotations } }));
  };
}

function patch(options: object, body: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const sent = request({ ...options, method: "PATCH", timeout: REQUEST_TIMEOUT_MS }, (response) => {
      response
        .resume()
        .once("end", () => resolve())
        .once("error", reject);
    });
    sent
      .once("timeout", () => sent.destroy(new Error("the API server did not respond")))
      .once("error", reject);
    sent.end(body);
  });
}
