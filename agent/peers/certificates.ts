/**
 * Reads the agents' certificate files (Secret `<c>-agent`), which the kubelet replaces on renewal. They are
 * polled every few seconds, because inotify misses the symbolic link swap on some file systems.
 */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import * as path from "node:path";
import { getErrorMessage } from "../../utils/errorMessage";
import type { AgentLogger } from "../runtime/log";

export interface AgentCertificates {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca: Buffer;
}

export interface CertificateSource {
  current(): AgentCertificates;
  /** Registers a listener that is called after each renewal. */
  onChange(listener: (certificates: AgentCertificates) => void): void;
  close(): void;
}

/** Reads tls.crt, tls.key and ca.crt from `directory`. @throws Error if one is missing. */
export async function readCertificates(directory: string): Promise<AgentCertificates> {
  const [cert, key, ca] = await Promise.all(
    ["tls.crt", "tls.key", "ca.crt"].map((name) => readFile(path.join(directory, name))),
  );
  if (!cert || !key || !ca) throw new Error(`tls.crt, tls.key or ca.crt is missing from ${directory}`);
  return { cert, key, ca };
}

/**
 * Rereads the certificates in `directory` every `intervalMs`. If they cannot be read, the previous ones stay
 * in use.
 */
export async function watchCertificates(
  directory: string,
  log: AgentLogger,
  intervalMs = 10_000,
): Promise<CertificateSource> {
  let current = await readCertificates(directory);
  const listeners: ((certificates: AgentCertificates) => void)[] = [];
  const reload = async (): Promise<void> => {
    const next = await readCertificates(directory);
    if (fingerprintCertificates(next) === fingerprintCertificates(current)) return;
    current = next;
    log.info({ directory }, "certificates renewed");
    for (const listener of listeners) listener(next);
  };
  const timer = setInterval(() => {
    reload().catch((error: unknown) =>
      log.warn({ directory, error: getErrorMessage(error) }, "failed to read the certificates"),
    );
  }, intervalMs);
  timer.unref();
  return {
    current: () => current,
    onChange: (listener) => void listeners.push(listener),
    close: () => clearInterval(timer),
  };
}

export function fingerprintCertificates({ cert, key, ca }: AgentCertificates): string {
  return createHash("sha256").update(cert).update(key).update(ca).digest("hex");
}
