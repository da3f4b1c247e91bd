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
const FRESH_MS = 60_000;

interface Files {
  readonly token: string;
  /** PEM. */
  readonly ca: string;
  readonly readAt: number;
}

export class Credentials {
  private isDoubtful = false;

  private constructor(
    private readonly directory: string,
    private files: Files,
  ) {}

  /** @throws when a file cannot be read */
  static async open(directory: string): Promise<Credentials> {
    return new Credentials(directory, await read(directory));
  }

  /** The most recently read CA. */
  get ca(): string {
    return this.files.ca;
  }

  /** Returns the token, and calls `onCaChange` if the CA has changed. @throws if a file cannot be read. */
  async token(renewed: () => void): Promise<string> {
    if (this.isDoubtful || performance.now() - this.files.readAt >= FRESH_MS) {
      const files = await read(this.directory);
      const isOther = files.ca !== this.files.ca;
      this.files = files;
      this.isDoubtful = false;
      if (isOther) renewed();
    }
    return this.files.token;
  }

  /**
   * Forces a reload on the next use. Call this when the API server rejects the token or presents an untrusted
   * certificate.
   */
  doubt(): void {
    this.isDoubtful = true;
  }
}

async function read(directory: string): Promise<Files> {
  const [token, ca] = await Promise.all(
    ["token", "ca.crt"].map((name) => readFile(path.join(directory, name), "utf8")),
  );
  return { token: (token ?? "").trim(), ca: ca ?? "", readAt: performance.now() };
}
