/**
 * Reads the service account's token and CA. The kubelet updates both without restarting the pod: the token
 * within its one-hour lifetime, and the CA when the API server's CA is rotated.
 */
import { readFile } from "node:fs/promises";
import * as path from "node:path";

/**
 * This is frequent enough because the token is renewed long before it expires, and a new CA is distributed
 * before any server uses it.
 */
const RELOAD_INTERVAL_MS = 60_000;

interface CredentialFiles {
  readonly token: string;
  /** PEM. */
  readonly ca: string;
  readonly readAt: number;
}

export class ServiceAccountCredentials {
  private isStale = false;

  private constructor(
    private readonly directory: string,
    private files: CredentialFiles,
  ) {}

  /** @throws when a file cannot be read */
  static async open(directory: string): Promise<ServiceAccountCredentials> {
    return new ServiceAccountCredentials(directory, await readCredentialFiles(directory));
  }

  get ca(): string {
    return this.files.ca;
  }

  /** Returns the token, and calls `onCaChange` if the CA has changed. @throws if a file cannot be read. */
  async token(onCaChange: () => void): Promise<string> {
    if (this.isStale || performance.now() - this.files.readAt >= RELOAD_INTERVAL_MS) {
      const files = await readCredentialFiles(this.directory);
      const hasCaChanged = files.ca !== this.files.ca;
      this.files = files;
      this.isStale = false;
      if (hasCaChanged) onCaChange();
    }
    return this.files.token;
  }

  /**
   * Forces a reload on the next use. Call this when the API server rejects the token or presents an untrusted
   * certificate.
   */
  invalidate(): void {
    this.isStale = true;
  }
}

async function readCredentialFiles(directory: string): Promise<CredentialFiles> {
  const [token, ca] = await Promise.all(
    ["token", "ca.crt"].map((name) => readFile(path.join(directory, name), "utf8")),
  );
  return { token: (token ?? "").trim(), ca: ca ?? "", readAt: performance.now() };
}
