/**
 * Tests the S3, Google Cloud Storage and Azure Blob Storage stores against real servers, with broken
 * connections, killed processes and wrong settings. No error message may contain a secret.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import type { BackupStoreConfig } from "../../../../api/wire/backups";
import { openBackupStore } from "../../../../workloads/store/open";
import { DEFAULT_STORE_LIMITS } from "../../../../workloads/store/requests";
import type { BackupObjectStore } from "../../../../workloads/store/store";
import { bundleEntryPoint } from "../../../../scripts/images/bundle";
import { POD_NODEJS_BINARY } from "../../../../scripts/images/node";
import { findFreePorts, startBackgroundProcess } from "../../../kit/apiserver/backgroundProcess";
import { createTestCa } from "../../../kit/certificates";
import {
  startAzureBlobServer,
  startGcsServer,
  DISABLE_CLOUD_METADATA_ENV,
  startS3Server,
  writeMountedSecret,
  TEST_STORE_CREDENTIALS,
  type ObjectStoreServer,
} from "../../../kit/stores/servers";
import { FlakyTcpProxy } from "../../../kit/stores/flakyTcpProxy";
import { waitUntil } from "../../../kit/waits";
import {
  generateTestBytes,
  defineStoreContractTests,
  listStoredKeys,
  hashStreamSha256,
  createTextStream,
  readStoredText,
} from "../../../samples/storeContract";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";

const MIB = 1024 * 1024;
const LARGE = 70 * MIB;
/** The servers are built from source once per machine. */
const BUILD_MS = 3_600_000;
/** Short timeouts for servers that never respond. */
const SHORT_TIMEOUTS = { requestTimeoutMs: 1_500, retryTimeoutMs: 3_000 };

const home = mkdtempSync(join(tmpdir(), "stores-"));
const uploadProgram = join(home, "put.js");

beforeAll(async () => {
  for (const [name, value] of Object.entries(DISABLE_CLOUD_METADATA_ENV)) vi.stubEnv(name, value);
  await bundleEntryPoint(CHECKOUT_ROOT, "test/kit/stores/put.main.ts", uploadProgram);
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true, force: true });
});

/** Returns the operation's one-line error message. Fails if there is none or it contains a secret. */
async function captureErrorMessage(operation: Promise<unknown>): Promise<string> {
  const error: unknown = await operation.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  const { message } = error as Error;
  for (const secret of [TEST_STORE_CREDENTIALS.id, TEST_STORE_CREDENTIALS.key])
    expect(message).not.toContain(secret);
  expect(message).not.toMatch(/\n|Signature=|sig=/);
  return message;
}

const KINDS = [
  { kind: "S3", start: startS3Server, checksKeys: true },
  { kind: "Google Cloud Storage", start: startGcsServer, checksKeys: false },
  { kind: "Azure Blob Storage", start: startAzureBlobServer, checksKeys: true },
] as const;

describe.each(KINDS)("$kind", ({ kind, start, checksKeys }) => {
  const directory = join(home, kind.replaceAll(" ", ""));
  let server: ObjectStoreServer;
  let proxy: FlakyTcpProxy;
  let store: BackupObjectStore;
  beforeAll(async () => {
    mkdirSync(directory);
    server = await start(directory);
    proxy = await FlakyTcpProxy.to(server.port);
    store = await openBackupStore(server.config(proxy.port));
  }, BUILD_MS);
  afterAll(async () => {
    proxy?.close();
    await server?.child.stop();
  });

  defineStoreContractTests(() => openBackupStore(server.config()));

  describe("with broken connections", () => {
    test("completes an interrupted upload", async () => {
      proxy.scheduleResets({ direction: "request", afterBytes: 5 * MIB, resetCount: 2 });
      await store.put("broken/up", Readable.from(generateTestBytes(LARGE)));
      expect(proxy.connectionsReset).toBe(2);
      expect(await hashStreamSha256(await store.get("broken/up"))).toBe(
        await hashStreamSha256(generateTestBytes(LARGE)),
      );
    });

    test("resumes an interrupted download", async () => {
      await store.put("broken/down", Readable.from(generateTestBytes(LARGE)));
      proxy.scheduleResets({ direction: "response", afterBytes: 5 * MIB, resetCount: 3 });
      expect(await hashStreamSha256(await store.get("broken/down"))).toBe(
        await hashStreamSha256(generateTestBytes(LARGE)),
      );
      expect(proxy.connectionsReset).toBe(3);
    });

    test("downloads ranges concurrently, and resumes those that are interrupted", async () => {
      const limits = { ...DEFAULT_STORE_LIMITS, downloadConcurrency: 4 };
      const parallelStore = await openBackupStore(server.config(proxy.port), limits);
      await store.put("broken/ranges", Readable.from(generateTestBytes(LARGE)));
      proxy.scheduleResets({ direction: "response", afterBytes: 5 * MIB, resetCount: 2 });
      expect(await hashStreamSha256(await parallelStore.get("broken/ranges"))).toBe(
        await hashStreamSha256(generateTestBytes(LARGE)),
      );
      expect(proxy.connectionsReset).toBe(2);
    });

    test("putIfAbsent recognises its own object after a lost response", async () => {
      proxy.scheduleResets({
        direction: "response",
        afterBytes: 0,
        requestPattern: /^(PUT|POST) /,
        resetCount: 1,
      });
      expect(await store.putIfAbsent("broken/once", Buffer.from("mine"))).toBe(true);
      expect(proxy.connectionsReset).toBe(1);
      expect(await readStoredText(store, "broken/once")).toBe("mine");
    });

    test("completes an upload when one of four parallel parts is interrupted", async () => {
      const parallelStore = await openBackupStore(server.config(proxy.port), {
        ...DEFAULT_STORE_LIMITS,
        uploadConcurrency: 4,
      });
      proxy.scheduleResets({ direction: "request", afterBytes: 5 * MIB, resetCount: 1 });
      await parallelStore.put("broken/four", Readable.from(generateTestBytes(LARGE)));
      expect(proxy.connectionsReset).toBe(1);
      expect(await hashStreamSha256(await store.get("broken/four"))).toBe(
        await hashStreamSha256(generateTestBytes(LARGE)),
      );
    });

    test("fails within the timeout and leaves no object when every attempt is interrupted", async () => {
      const shortTimeoutStore = await openBackupStore(server.config(proxy.port), SHORT_TIMEOUTS);
      proxy.scheduleResets({ direction: "request", afterBytes: 5 * MIB, resetCount: Infinity });
      const message = await captureErrorMessage(
        shortTimeoutStore.put("broken/lost", Readable.from(generateTestBytes(LARGE))),
      );
      expect(message).toMatch(/: it is not responding \(\w+\); check its address/);
      proxy.scheduleResets({ direction: "request", afterBytes: 0, resetCount: 0 });
      expect(await listStoredKeys(store, "broken/lost")).toEqual([]);
    });
  });

  describe("an uploading process", () => {
    const run = (name: string, size: number) =>
      startBackgroundProcess({
        name,
        directory,
        command: [
          POD_NODEJS_BINARY,
          "--max-semi-space-size=1",
          uploadProgram,
          JSON.stringify(server.config()),
          `pod/${name}`,
          String(size),
        ],
        env: DISABLE_CLOUD_METADATA_ENV,
      });

    test("needs less than 150 MB for an object of any size", async () => {
      const pod = run("memory", 300 * MIB);
      await waitUntil("the object is stored", () => pod.getExitStatus() !== undefined, 500_000);
      const log = readFileSync(pod.logFile, "utf8");
      expect(log).toMatch(/^peak \d+$/m);
      expect(Number(/^peak (\d+)$/m.exec(log)?.[1])).toBeLessThan(150);
      for await (const found of store.list("pod/memory")) expect(found.bytes).toBe(300 * MIB);
      await store.delete(["pod/memory"]);
    });

    test("leaves no object when it is killed", async () => {
      const pod = run("killed", 100_000 * MIB);
      await waitUntil("parts are sent", () => readFileSync(pod.logFile, "utf8").includes("sending"), 120_000);
      await pod.stop("SIGKILL");
      expect(await listStoredKeys(store, "pod/")).toEqual([]);
    });
  });

  describe("error messages", () => {
    const errors = async (change: object, limits = SHORT_TIMEOUTS): Promise<string[]> => {
      const wrong = await openBackupStore({ ...server.config(), ...change }, limits);
      return [
        await captureErrorMessage(wrong.put("a", createTextStream("a"))),
        await captureErrorMessage(wrong.putIfAbsent("a", Buffer.from("a"))),
        await captureErrorMessage(wrong.get("a")),
        await captureErrorMessage(listStoredKeys(wrong, "")),
        await captureErrorMessage(wrong.delete(["a"])),
      ];
    };

    test("report a missing bucket", async () => {
      for (const message of await errors({ bucket: "nowhere", container: "nowhere" }))
        expect(message).toMatch(
          /^(bucket|container) nowhere at \S+: it does not exist \(\w+\); create it, or correct/,
        );
    });

    test.runIf(checksKeys)("report wrong credentials", async () => {
      const wrong = {
        AWS_ACCESS_KEY_ID: TEST_STORE_CREDENTIALS.id,
        AWS_SECRET_ACCESS_KEY: `${TEST_STORE_CREDENTIALS.key}x`,
      };
      const azure = {
        AZURE_STORAGE_KEY: Buffer.from("another").toString("base64"),
        AZURE_STORAGE_ACCOUNT: "porpoise",
      };
      const credentials = writeMountedSecret(directory, { ...wrong, ...azure }, "wrong");
      for (const message of await errors({ credentials }))
        expect(message).toMatch(
          /^\S+ backups at \S+: the credentials were rejected \(\w+\); correct the store's Secret$/,
        );
    });

    test("report a refused connection", async () => {
      const [port = 0] = await findFreePorts(1);
      for (const message of await errors(server.config(port)))
        expect(message).toMatch(/: it is not responding \(ECONNREFUSED\); check its address/);
    });

    test("report a server that never responds", async () => {
      const silent: Server = createServer((socket) => socket.on("error", () => undefined).resume());
      const [port = 0] = await findFreePorts(1);
      await new Promise<void>((listening) => silent.listen(port, "127.0.0.1", listening));
      const startedAt = performance.now();
      for (const message of await errors(server.config(port)))
        expect(message).toMatch(/: it is not responding \(ETIMEDOUT\); check its address/);
      expect(performance.now() - startedAt).toBeLessThan(5 * 2 * SHORT_TIMEOUTS.retryTimeoutMs);
      silent.close();
    });
  });
});

test("S3 over HTTPS trusts a private CA only when it is configured", async () => {
  const directory = join(home, "tls");
  mkdirSync(directory);
  const authority = await createTestCa();
  const { certificate, key } = await authority.issue(["localhost"], ["127.0.0.1"]);
  const files = { certificate: join(directory, "tls.crt"), key: join(directory, "tls.key") };
  writeFileSync(files.certificate, certificate);
  writeFileSync(files.key, key);
  const ca = join(directory, "ca.crt");
  writeFileSync(ca, authority.certificate);
  const server = await startS3Server(directory, files);
  const store = await openBackupStore({ ...server.config(), ca } as BackupStoreConfig);
  await store.put("a", Readable.from(generateTestBytes(LARGE)));
  expect(await hashStreamSha256(await store.get("a"))).toBe(await hashStreamSha256(generateTestBytes(LARGE)));
  const trusting = await openBackupStore(server.config());
  expect(await captureErrorMessage(trusting.put("a", createTextStream("a")))).toMatch(
    /: its certificate is not trusted \(\w+\); set the store's caSecretName/,
  );
  await server.child.stop();
});

describe("a full store", () => {
  const mount = join(home, "full");
  beforeAll(() => {
    mkdirSync(mount);
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=30m", "tmpfs", mount]);
  });
  afterAll(() => void execFileSync("umount", ["-l", mount]));

  test("reports a full directory and leaves no partial object", async () => {
    const store = await openBackupStore({ kind: "directory", path: join(mount, "directory") });
    const message = await captureErrorMessage(store.put("a", Readable.from(generateTestBytes(LARGE))));
    expect(message).toBe(
      `directory ${mount}/directory: it is full (ENOSPC); free up space or increase its capacity`,
    );
    expect(await listStoredKeys(store, "")).toEqual([]);
    await store.put("b", createTextStream("there is room again"));
  });

  test("reports a full S3 bucket and leaves no partial object", async () => {
    const server = await startS3Server(mount);
    const store = await openBackupStore(server.config(), SHORT_TIMEOUTS);
    expect(await captureErrorMessage(store.put("a", Readable.from(generateTestBytes(LARGE))))).toMatch(
      /: it is full/,
    );
    expect(await listStoredKeys(store, "")).toEqual([]);
    await server.child.stop();
  });
});
