import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { Agent } from "node:https";
import type { Readable } from "node:stream";
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
  type CompletedPart,
  type S3ClientConfig,
} from "@aws-sdk/client-s3";
import type { S3Config } from "../../api/wire/backups";
import { S3_KEYS } from "../../api/wire/storeKeys";
import type { Backend, Opened, Opening } from "./backend";
import { lacking, type Credentials } from "./credentials";
import { NoIdentity, soughtOfAmazon } from "./identity";
import { firstOf, PART_BYTES, partsOf, sendParts, startingWith, type Part } from "./parts";
import { codesOf, problemOf, type Problem } from "./problems";
import { Requests } from "./requests";
import type { StoredObject } from "./store";

const PROBLEMS: Readonly<Record<string, Problem>> = {
  NoSuchKey: "no object",
  NoSuchBucket: "missing",
  InvalidAccessKeyId: "credentials",
  SignatureDoesNotMatch: "credentials",
  InvalidToken: "credentials",
  ExpiredToken: "credentials",
  AccessDenied: "rights",
  AllAccessDisabled: "rights",
  RequestTimeTooSkewed: "clock",
  // Without pathStyle the bucket is a part of the host name.
  ENOTFOUND: "no host",
  // Another process is writing the same key.
  ConditionalRequestConflict: "busy",
  OperationAborted: "busy",
  // These result from a slow or broken connection.
  RequestTimeout: "busy",
  RequestTimeoutException: "busy",
  IncompleteBody: "busy",
  BadDigest: "busy",
  // Stores report throttling under many names, often with status 400.
  BandwidthLimitExceeded: "busy",
  LimitExceededException: "busy",
  PriorRequestNotComplete: "busy",
  RequestLimitExceeded: "busy",
  RequestThrottled: "busy",
  RequestThrottledException: "busy",
  SlowDown: "busy",
  ThrottledException: "busy",
  Throttling: "busy",
  ThrottlingException: "busy",
  TooManyRequestsException: "busy",
  // Returned by Cloudflare and by Google's S3-compatible API.
  ObjectLocked: "kept",
  RetentionPolicyNotMet: "kept",
  ObjectUnderActiveHold: "kept",
  PermanentRedirect: "region",
  AuthorizationHeaderMalformed: "region",
  IllegalLocationConstraintException: "region",
  QuotaExceeded: "full",
  XMinioStorageFull: "full",
  InsufficientStorage: "full",
  InsufficientCapacity: "full",
};

/**
 * Some servers copy the parts into one file when an upload completes. The timeout assumes that copying is
 * this many times faster than uploading.
 */
const COPIED_TIMES_FASTER = 16;

/** Also matches VPC endpoints. */
const AMAZONS = /^https?:\/\/([\w.-]+\.)?amazonaws\.com(\.cn)?(:\d+)?(\/|$)/i;

/** Amazon S3 and S3-compatible stores. */
export class S3 implements Backend {
  readonly place: string;
  readonly secrets: readonly string[];
  private readonly bucket: string;
  /** Amazon S3 supports the newer checksums that the SDK adds. */
  private readonly isAmazons: boolean;
  private readonly client: S3Client;
  private readonly requests: Requests;
  private readonly atOnce: number;

  private constructor({ bucket, endpoint }: S3Config, client: S3Client, more: Opening) {
    this.bucket = bucket;
    this.isAmazons = isAmazons(endpoint);
    this.place = `bucket ${bucket} at ${endpoint ?? "Amazon S3"}`;
    this.client = client;
    this.secrets = more.credentials?.values ?? [];
    this.requests = new Requests(more.limits, this.problemOf);
    this.atOnce = more.limits.atOnce ?? 1;
  }

  static async open(config: S3Config, opening: Opening): Promise<S3> {
    const { endpoint, pathStyle = false, ca } = config;
    const { credentials, limits } = opening;
    const client = new S3Client({
      region: config.region ?? credentials?.find(...S3_KEYS.region) ?? process.env.AWS_REGION ?? "us-east-1",
      // Amazon redirects to the bucket's region. Most other stores ignore the region.
      followRegionRedirects: true,
      forcePathStyle: pathStyle,
      maxAttempts: 1,
      requestHandler: {
        connectionTimeout: limits.requestMs,
        httpsAgent: new Agent({ keepAlive: true, ...(ca && { ca: await readFile(ca) }) }),
      },
      // Backups have digests of their own.
      responseChecksumValidation: "WHEN_REQUIRED",
      // Other stores often reject the newer checksums, so they get Content-MD5.
      ...(!isAmazons(endpoint) && { requestChecksumCalculation: "WHEN_REQUIRED" }),
      ...(endpoint !== undefined && { endpoint }),
      // Without credentials, the SDK finds the pod's workload identity.
      ...(credentials && { credentials: keysOf(credentials) }),
    });
    const store = new S3(config, client, opening);
    if (credentials === undefined) store.findIdentity();
    return store;
  }

  readonly problemOf = (error: unknown): Problem =>
    error instanceof NoIdentity ? error.problem : problemOf(error, PROBLEMS);

  /**
   * Resolves the identity before each request, so that its errors are not mistaken for store errors. The SDK
   * caches the result.
   */
  private findIdentity(): void {
    const { middlewareStack, config } = this.client;
    middlewareStack.add(
      (next) => async (request) => {
        await config.credentials().catch((error: unknown) => {
          throw new NoIdentity(this.place, soughtOfAmazon(process.env), error);
        });
        return next(request);
      },
      { step: "initialize", name: "findIdentity" },
    );
  }

  async put(key: string, body: Readable): Promise<void> {
    const parts = partsOf(body, PART_BYTES, this.atOnce);
    const first = await firstOf(parts);
    if (!first.last) return this.putParts(key, startingWith(first, parts));
    const command = new PutObjectCommand({ ...this.at(key), ...this.holding(first.bytes) });
    await this.requests.ask((until) => this.client.send(command, until), first.bytes.length);
  }

  async create(key: string, body: Buffer): Promise<boolean> {
    // A store that ignores If-None-Match would overwrite the object. Checking first reduces that to a brief
    // race.
    if ((await this.sizeOf(key)) !== undefined) return false;
    const write = (condition: { IfNoneMatch?: string }): Promise<unknown> => {
      const command = new PutObjectCommand({ ...this.at(key), ...this.holding(body), ...condition });
      return this.requests.once((until) => this.client.send(command, until), body.length);
    };
    try {
      await write({ IfNoneMatch: "*" });
    } catch (error) {
      const codes = codesOf(error);
      if (codes.includes("PreconditionFailed")) return false;
      if (!codes.includes("NotImplemented")) throw error;
      await write({});
    }
    return true;
  }

  async read(key: string, from: number, version?: string): Promise<Opened> {
    const rest = from > 0 && { Range: `bytes=${from}-`, IfMatch: version };
    const command = new GetObjectCommand({ ...this.at(key), ...rest });
    const answer = await this.requests.ask((until) => this.client.send(command, until));
    return { body: answer.Body as Readable, bytes: from + (answer.ContentLength ?? 0), version: answer.ETag };
  }

  async *list(prefix: string): AsyncGenerator<StoredObject, void, void> {
    let next: string | undefined;
    do {
      const page = { Bucket: this.bucket, Prefix: prefix, ContinuationToken: next };
      const command = new ListObjectsV2Command(page);
      const answer = await this.requests.ask((until) => this.client.send(command, until));
      for (const { Key: key, Size: bytes = 0, LastModified: storedAt = new Date(0) } of answer.Contents ?? [])
        if (key !== undefined) yield { key, bytes, storedAt };
      next = answer.NextContinuationToken;
    } while (next !== undefined);
  }

  async remove(key: string): Promise<void> {
    const command = new DeleteObjectCommand(this.at(key));
    await this.requests.ask((until) => this.client.send(command, until));
  }

  private readonly at = (key: string) => ({ Bucket: this.bucket, Key: key });

  /** Buckets with Object Lock reject writes without a checksum. */
  private readonly holding = (bytes: Buffer) => ({
    Body: bytes,
    ...(!this.isAmazons && { ContentMD5: createHash("md5").update(bytes).digest("base64") }),
  });

  /**
   * Returns undefined for any error, including a denied request, because the write gives a more useful error.
   */
  private async sizeOf(key: string): Promise<number | undefined> {
    const command = new HeadObjectCommand(this.at(key));
    try {
      const { ContentLength = 0 } = await this.requests.once((until) => this.client.send(command, until));
      return ContentLength;
    } catch {
      return undefined;
    }
  }

  private async putParts(key: string, parts: AsyncIterable<Part>): Promise<void> {
    const checked = this.isAmazons ? ({ ChecksumAlgorithm: "CRC32" } as const) : {};
    const begin = new CreateMultipartUploadCommand({ ...this.at(key), ...checked });
    const { UploadId } = await this.requests.ask((until) => this.client.send(begin, until));
    const upload = { ...this.at(key), UploadId };
    const Parts: CompletedPart[] = [];
    let size = 0;
    const send = async ({ bytes }: Part, PartNumber: number): Promise<void> => {
      const part = new UploadPartCommand({ ...upload, ...checked, PartNumber, ...this.holding(bytes) });
      const { ETag, ChecksumCRC32 } = await this.requests.ask(
        (until) => this.client.send(part, until),
        bytes.length * this.atOnce, // Concurrent parts share the bandwidth.
      );
      Parts[PartNumber - 1] = { PartNumber, ETag, ...(this.isAmazons && { ChecksumCRC32 }) };
      size += bytes.length;
    };
    try {
      await sendParts(parts, send, this.atOnce);
      const end = new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } });
      await this.requests.repeat((attempt) =>
        this.requests
          .once((until) => this.client.send(end, until), size / COPIED_TIMES_FASTER)
          .catch(async (error: unknown) => {
            // The response to an earlier attempt was lost.
            const isDone = attempt > 1 && codesOf(error).includes("NoSuchUpload");
            if (!isDone || (await this.sizeOf(key)) !== size) throw error;
          }),
      );
    } catch (error) {
      // Uploaded parts are billed until they are removed. If the abort fails too, that is left to the
      // bucket's lifecycle rules.
      const abort = new AbortMultipartUploadCommand(upload);
      await this.requests.once((until) => this.client.send(abort, until)).catch(() => undefined);
      throw error;
    }
  }
}

export const isAmazons = (endpoint: string | undefined): boolean =>
  endpoint === undefined || AMAZONS.test(endpoint);

export function keysOf(credentials: Credentials): NonNullable<S3ClientConfig["credentials"]> {
  const accessKeyId = credentials.find(...S3_KEYS.accessKey);
  const secretAccessKey = credentials.find(...S3_KEYS.secretKey);
  const sessionToken = credentials.find(...S3_KEYS.sessionToken);
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw lacking(credentials, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}
