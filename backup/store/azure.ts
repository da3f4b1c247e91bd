import { randomUUID } from "node:crypto";
import { Readable } from "node:stream";
import {
  AnonymousCredential,
  BlobServiceClient,
  StorageSharedKeyCredential,
  type BlockBlobClient,
  type ContainerClient,
} from "@azure/storage-blob";
import type { AzureConfig } from "../../api/wire/backups";
import { errorText } from "../../api/kinds/errorText";
import { AZURE_KEYS } from "../../api/wire/storeKeys";
import type { Backend, Opened, Opening } from "./backend";
import { workloadIdentity } from "./azureIdentity";
import { lacking, type Credentials } from "./credentials";
import { NoIdentity } from "./identity";
import { firstOf, PART_BYTES, partsOf, sendParts, startingWith, type Part } from "./parts";
import { codesOf, problemOf, type Problem } from "./problems";
import { Requests } from "./requests";
import { StoreError, type StoredObject } from "./store";

const PROBLEMS: Readonly<Record<string, Problem>> = {
  BlobNotFound: "no object",
  ContainerNotFound: "missing",
  ContainerBeingDeleted: "missing",
  AuthenticationFailed: "credentials",
  InvalidAuthenticationInfo: "credentials",
  AuthorizationFailure: "rights",
  AuthorizationPermissionMismatch: "rights",
  AccountIsDisabled: "rights",
  BlobImmutableDueToPolicy: "kept",
  BlobImmutableDueToLegalHold: "kept",
  ServerBusy: "busy",
};

const THERE_ALREADY = ["BlobAlreadyExists", "ConditionNotMet"];

const UNKNOWN = /failed to authenticate the request/i;

export class Azure implements Backend {
  readonly place: string;
  readonly secrets: readonly string[];
  private readonly container: ContainerClient;
  private readonly requests: Requests;
  private readonly atOnce: number;

  private constructor(container: ContainerClient, { credentials, limits }: Opening) {
    this.container = container;
    // Omits the query string, which may hold a signature.
    const { origin, pathname } = new URL(container.url);
    this.place = `container ${container.containerName} at ${origin}${pathname.replace(/\/[^/]*$/, "")}`;
    this.secrets = credentials?.values ?? [];
    this.requests = new Requests(limits, this.problemOf);
    this.atOnce = limits.atOnce ?? 1;
  }

  static open(config: AzureConfig, opening: Opening): Azure {
    return new Azure(serviceOf(config, opening.credentials).getContainerClient(config.container), opening);
  }

  readonly problemOf = (error: unknown): Problem => {
    if (error instanceof NoIdentity) return error.problem;
    // For a wrong key, Azurite returns this code with the message that Azure uses for AuthenticationFailed.
    const isUnknown = codesOf(error).includes("AuthorizationFailure") && UNKNOWN.test(errorText(error));
    return isUnknown ? "credentials" : problemOf(error, PROBLEMS);
  };

  async put(key: string, body: Readable): Promise<void> {
    const blob = this.container.getBlockBlobClient(key);
    const parts = partsOf(body, PART_BYTES, this.atOnce);
    const first = await firstOf(parts);
    if (first.last) {
      const { bytes } = first;
      return this.writeOnce(blob, bytes.length, () =>
        this.requests.once((until) => blob.upload(bytes, bytes.length, until), bytes.length),
      );
    }
    // A unique prefix keeps the blocks of concurrent writers apart.
    const upload = randomUUID();
    const blocks: string[] = [];
    let size = 0;
    const send = async ({ bytes }: Part, number: number): Promise<void> => {
      const block = Buffer.from(`${upload}-${String(number).padStart(5, "0")}`).toString("base64");
      await this.requests.ask(
        (until) => blob.stageBlock(block, bytes, bytes.length, until),
        bytes.length * this.atOnce,
      );
      blocks[number - 1] = block;
      size += bytes.length;
    };
    await sendParts(startingWith(first, parts), send, this.atOnce);
    await this.writeOnce(blob, size, () =>
      this.requests.once((until) => blob.commitBlockList(blocks, until)),
    );
  }

  /**
   * In an immutable container, a write whose response was lost makes the retry fail. A blob of the right size
   * counts as success.
   */
  private async writeOnce(blob: BlockBlobClient, size: number, write: () => Promise<unknown>): Promise<void> {
    await this.requests.repeat(async (attempt) => {
      try {
        await write();
      } catch (error) {
        if (attempt === 1 || this.problemOf(error) !== "kept") throw error;
        const { contentLength } = await this.requests.once((until) => blob.getProperties(until));
        if (contentLength !== size) throw error;
      }
    });
  }

  async create(key: string, body: Buffer): Promise<boolean> {
    const blob: BlockBlobClient = this.container.getBlockBlobClient(key);
    const conditions = { ifNoneMatch: "*" };
    try {
      await this.requests.once(
        (until) => blob.upload(body, body.length, { ...until, conditions }),
        body.length,
      );
      return true;
    } catch (error) {
      // An immutable container may report its policy instead of the conflict.
      if (codesOf(error).some((code) => THERE_ALREADY.includes(code)) || this.problemOf(error) === "kept")
        return false;
      throw error;
    }
  }

  async read(key: string, from: number, version?: string): Promise<Opened> {
    const blob = this.container.getBlobClient(key);
    const conditions = version === undefined ? {} : { ifMatch: version };
    // The SDK's own download retries have no idle timeout.
    const options = { conditions, maxRetryRequests: 0 };
    const answer = await this.requests.ask((until) =>
      blob.download(from, undefined, { ...until, ...options }),
    );
    const body = answer.readableStreamBody as Readable | undefined;
    return {
      body: body ?? Readable.from([]),
      bytes: from + (answer.contentLength ?? 0),
      version: answer.etag,
    };
  }

  async *list(prefix: string): AsyncGenerator<StoredObject, void, void> {
    let next: string | undefined;
    do {
      const page = { maxPageSize: 1_000, continuationToken: next };
      const answer = await this.requests.ask(async (until) => {
        const pages = this.container.listBlobsFlat({ ...until, prefix }).byPage(page);
        return (await pages.next()).value;
      });
      for (const { name, properties } of answer.segment.blobItems)
        yield { key: name, bytes: properties.contentLength ?? 0, storedAt: properties.lastModified };
      next = answer.continuationToken || undefined;
    } while (next !== undefined);
  }

  async remove(key: string): Promise<void> {
    const blob = this.container.getBlobClient(key);
    await this.requests.ask((until) => blob.delete({ ...until, deleteSnapshots: "include" }));
  }
}

/** Uses the pod's workload identity if there are no credentials. @throws StoreError if they are incomplete */
export function serviceOf({ endpoint }: AzureConfig, credentials?: Credentials): BlobServiceClient {
  const options = { retryOptions: { maxTries: 1 } };
  const connection = credentials?.find(...AZURE_KEYS.connection);
  if (connection !== undefined) return BlobServiceClient.fromConnectionString(connection, options);
  const account = credentials?.find(...AZURE_KEYS.account) ?? process.env.AZURE_STORAGE_ACCOUNT;
  if (endpoint === undefined && account === undefined)
    throw new StoreError(
      "the Azure storage account is not specified; set azure.endpoint to https://ACCOUNT.blob.core.windows.net",
    );
  const url = endpoint?.replace(/\/+$/, "") ?? `https://${account}.blob.core.windows.net`;
  if (credentials === undefined) return new BlobServiceClient(url, workloadIdentity(), options);
  const sas = credentials.find(...AZURE_KEYS.sas)?.replace(/^\?/, "");
  if (sas !== undefined) return new BlobServiceClient(`${url}?${sas}`, new AnonymousCredential(), options);
  const key = credentials.find(...AZURE_KEYS.key);
  if (key === undefined)
    throw lacking(
      credentials,
      "AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_CONNECTION_STRING",
    );
  return new BlobServiceClient(url, new StorageSharedKeyCredential(account ?? accountOf(url), key), options);
}

/** Returns `shop` for https://shop.blob.core.windows.net. */
const accountOf = (url: string): string => new URL(url).hostname.split(".")[0] ?? "";
