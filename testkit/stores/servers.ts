/**
 * Runs S3, GCS and Azure compatible servers on loopback. Each is built or downloaded once and then cached.
 */
import { generateKeyPairSync } from "node:crypto";
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { BlobServiceClient, StorageSharedKeyCredential } from "@azure/storage-blob";
import type { StoreConfig } from "../../api/wire/backups";
import { NODE } from "../../images/node";
import { buildTool } from "../../sandbox/build";
import { cacheDir } from "../../scripts/lib/directories";
import { exclusively } from "../../sandbox/lock";
import { run } from "../../sandbox/run";
import { freePorts, startChild, upWhen, type Child } from "../apiserver/children";

export interface StoreServer {
  readonly port: number;
  /** Returns the configuration of a store on this server. Pass `port` to connect through a proxy. */
  config(port?: number): Exclude<StoreConfig, { kind: "directory" }>;
  readonly child: Child;
}

/** The bucket or container that every server starts with. */
export const BUCKET = "backups";
const UP_MS = 60_000;
const ACCOUNT = "porpoise";

/** The values are long and distinctive, so that tests can search output for leaks. */
export const SECRETS = {
  id: "AKIAPORPOISETESTS0001",
  key: "c2VjcmV0LXRoYXQtbXVzdC1uZXZlci1iZS1zaG93bi0wMDAx",
} as const;

/**
 * Cloud SDKs look for credentials at well-known metadata addresses, which tests must never contact. These
 * variables disable the lookups and also redirect them to a closed loopback port.
 */
export const NO_CLOUD = {
  AWS_EC2_METADATA_DISABLED: "true",
  AWS_EC2_METADATA_SERVICE_ENDPOINT: "http://127.0.0.1:1",
  METADATA_SERVER_DETECTION: "none",
  GCE_METADATA_HOST: "127.0.0.1:1",
} as const;

/** Serves a directory with versitygw. `tls` gives the certificate and key paths for HTTPS. */
export async function s3Server(
  directory: string,
  tls?: { readonly certificate: string; readonly key: string },
): Promise<StoreServer> {
  const command = await buildTool("versitygw");
  const [port = 0] = await freePorts(1);
  mkdirSync(join(directory, "data", BUCKET), { recursive: true });
  const certificate = tls ? ["--cert", tls.certificate, "--key", tls.key] : [];
  const credentials = secretIn(directory, {
    AWS_ACCESS_KEY_ID: SECRETS.id,
    AWS_SECRET_ACCESS_KEY: SECRETS.key,
  });
  const child = startChild({
    name: "versitygw",
    directory,
    command: [
      command,
      "--quiet",
      "--port",
      `127.0.0.1:${port}`,
      ...certificate,
      "posix",
      join(directory, "data"),
    ],
    env: { ROOT_ACCESS_KEY: SECRETS.id, ROOT_SECRET_KEY: SECRETS.key },
  });
  return up(child, port, (at) => ({
    kind: "s3",
    bucket: BUCKET,
    prefix: "team/shop",
    endpoint: `${tls ? "https" : "http"}://127.0.0.1:${at}`,
    pathStyle: true,
    credentials,
  }));
}

export async function gcsServer(directory: string): Promise<StoreServer> {
  const command = await buildTool("fake-gcs-server");
  const [port = 0] = await freePorts(1);
  mkdirSync(join(directory, "data", BUCKET), { recursive: true });
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const key = {
    type: "service_account",
    client_email: "backups@porpoise.iam.gserviceaccount.com",
    private_key_id: SECRETS.id,
    private_key: privateKey.export({ type: "pkcs8", format: "pem" }),
  };
  const credentials = secretIn(directory, { "key.json": JSON.stringify(key) });
  const where = ["-scheme", "http", "-host", "127.0.0.1", "-port", String(port)];
  const data = ["-backend", "filesystem", "-filesystem-root", join(directory, "data")];
  const child = startChild({ name: "fake-gcs-server", directory, command: [command, ...where, ...data] });
  return up(child, port, (at) => ({
    kind: "gcs",
    bucket: BUCKET,
    prefix: "team/shop",
    endpoint: `http://127.0.0.1:${at}`,
    credentials,
  }));
}

export async function azureServer(directory: string): Promise<StoreServer> {
  const program = await azurite();
  const [port = 0] = await freePorts(1);
  const credentials = secretIn(directory, {
    AZURE_STORAGE_ACCOUNT_NAME: ACCOUNT,
    AZURE_STORAGE_ACCOUNT_KEY: SECRETS.key,
  });
  const where = [
    "--blobHost",
    "127.0.0.1",
    "--blobPort",
    String(port),
    "--location",
    join(directory, "data"),
  ];
  const child = startChild({
    name: "azurite",
    directory,
    // The SDK may request a newer API version than Azurite knows.
    command: [NODE, program, ...where, "--silent", "--skipApiVersionCheck", "--disableTelemetry"],
    env: { AZURITE_ACCOUNTS: `${ACCOUNT}:${SECRETS.key}` },
  });
  const server = await up(child, port, (at) => ({
    kind: "azure",
    container: BUCKET,
    prefix: "team/shop",
    endpoint: `http://127.0.0.1:${at}/${ACCOUNT}`,
    credentials,
  }));
  const key = new StorageSharedKeyCredential(ACCOUNT, SECRETS.key);
  await new BlobServiceClient(`http://127.0.0.1:${port}/${ACCOUNT}`, key).createContainer(BUCKET);
  return server;
}

/** Writes the files of a mounted Secret. Each value ends in a newline, as is common in users' Secrets. */
export function secretIn(
  directory: string,
  values: Readonly<Record<string, string>>,
  name = "secret",
): string {
  const folder = join(directory, name);
  mkdirSync(folder, { recursive: true });
  for (const [key, value] of Object.entries(values)) writeFileSync(join(folder, key), `${value}\n`);
  return folder;
}

async function up(
  child: Child,
  port: number,
  configAt: (port: number) => ReturnType<StoreServer["config"]>,
): Promise<StoreServer> {
  await upWhen(child, UP_MS, () => accepts(port));
  return { port, child, config: (at = port) => configAt(at) };
}

const accepts = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
    socket.once("connect", () => socket.destroy());
  });

const AZURITE = "azurite@3.37.0";

/** Installs Azure's emulator into the cache, to keep its 200 packages out of this project's dependencies. */
async function azurite(): Promise<string> {
  const home = join(cacheDir(), AZURITE);
  await exclusively(join(cacheDir(), "azurite.lock"), async () => {
    if (existsSync(home)) return;
    const partial = `${home}.partial`;
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(partial, { recursive: true });
    const quiet = ["--no-audit", "--no-fund", "--ignore-scripts", "--omit=dev", "--silent"];
    await run("npm", ["install", "--prefix", partial, ...quiet, AZURITE], { timeoutMs: 600_000 });
    renameSync(partial, home);
  });
  return join(home, "node_modules/azurite/dist/src/blob/main.js");
}
