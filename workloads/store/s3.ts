import { createHash } from "node:crypto";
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
  type ListObjectsV2Output,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
  type CompletedPart,
  type PutObjectRequest,
  type S3ClientConfig,
  type StorageClass,
} from "@aws-sdk/client-s3";
import type { S3StoreConfig } from "../../api/wire/backups";
import { S3_CREDENTIAL_KEYS } from "../../api/wire/storeKeys";
import {
  formatByteRange,
  type ObjectStoreBackend,
  type ObjectDownload,
  type StoreBackendOptions,
} from "./backend";
import { createMissingCredentialsError, type StoreCredentials } from "./credentials";
import { WorkloadIdentityError, describeAwsIdentitySource } from "./identity";
import {
  readFirstUploadPart,
  UPLOAD_PART_BYTES,
  splitIntoUploadParts,
  sendUploadParts,
  prependUploadPart,
  type MultipartUploadPart,
} from "./multipart";
import { collectErrorCodes, classifyStoreError, isProxyFailure, type StoreErrorCategory } from "./problems";
import { StoreRequestRunner } from "./requests";
import { buildFolderEntry, createIncompleteListingError, type ListOptions, type StoredObject } from "./store";

const PROBLEMS: Readonly<Record<string, StoreErrorCategory>> = {
  NoSuchKey: "no object",
  NoSuchBucket: "missing",
  InvalidAccessKeyId: "credentials",
  // Versity Gateway reports an unknown access key with status 404.
  XAdminUserNotFound: "credentials",
  SignatureDoesNotMatch: "credentials",
  InvalidToken: "credentials",
  InvalidTokenId: "credentials",
  ExpiredToken: "credentials",
  TokenRefreshRequired: "credentials",
  AccessDenied: "permissions",
  AllAccessDisabled: "permissions",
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
  ObjectLocked: "retention",
  ObjectLockedByBucketPolicy: "retention",
  RetentionPolicyNotMet: "retention",
  ObjectUnderActiveHold: "retention",
  PermanentRedirect: "region",
  AuthorizationHeaderMalformed: "region",
  IllegalLocationConstraintException: "region",
  InvalidStorageClass: "storage class",
  InvalidObjectState: "archived",
  "KMS.NotFoundException": "encryption key",
  "KMS.DisabledException": "encryption key",
  "KMS.KMSInvalidStateException": "encryption key",
  "KMS.InvalidKeyUsageException": "encryption key",
  "KMS.ThrottlingException": "busy",
  // MinIO sends this with status 404, which would otherwise mean a missing bucket.
  "kms:KeyNotFound": "encryption key",
  QuotaExceeded: "full",
  XMinioStorageFull: "full",
  InsufficientStorage: "full",
  InsufficientCapacity: "full",
};

/**
 * Some servers copy the parts into one file when an upload completes. The timeout assumes that copying is
 * this many times faster than uploading.
 */
const ASSEMBLY_SPEED_FACTOR = 16;

/** Also matches VPC endpoints. */
const AWS_ENDPOINT = /^https?:\/\/([\w.-]+\.)?amazonaws\.com(\.cn)?(:\d+)?(\/|$)/i;

/** Amazon S3 and S3-compatible stores. */
export class S3Backend implements ObjectStoreBackend {
  readonly location: string;
  private readonly bucket: string;
  /** Amazon S3 supports the newer checksums that the SDK adds. */
  private readonly isAws: boolean;
  /** Sent with every request that creates an object, because bucket policies can require them. */
  private readonly objectSettings: Pick<
    PutObjectRequest,
    "StorageClass" | "ServerSideEncryption" | "SSEKMSKeyId"
  >;
  private readonly getClient: () => S3Client;
  private readonly requests: StoreRequestRunner;
  private readonly concurrency: number;

  private constructor(config: S3StoreConfig, options: StoreBackendOptions) {
    const { bucket, endpoint, storageClass, kmsKeyId } = config;
    const { session, limits, httpsAgent = new Agent({ keepAlive: true }) } = options;
    this.bucket = bucket;
    this.isAws = isAwsEndpoint(endpoint);
    this.location = `bucket ${bucket} at ${endpoint ?? "Amazon S3"}`;
    this.objectSettings = {
      ...(storageClass !== undefined && { StorageClass: storageClass as StorageClass }),
      ...(kmsKeyId !== undefined && { ServerSideEncryption: "aws:kms", SSEKMSKeyId: kmsKeyId }),
    };
    this.getClient = session.trackClient((credentials) =>
      createS3Client(config, credentials, { limits, httpsAgent }),
    );
    this.requests = new StoreRequestRunner(limits, this.classifyError, session);
    this.concurrency = limits.uploadConcurrency ?? 1;
  }

  static open(config: S3StoreConfig, options: StoreBackendOptions): S3Backend {
    const store = new S3Backend(config, options);
    if (options.session.credentials === undefined) store.findIdentity();
    return store;
  }

  private get client(): S3Client {
    return this.getClient();
  }

  readonly classifyError = (error: unknown): StoreErrorCategory =>
    error instanceof WorkloadIdentityError ? error.category : classifyStoreError(error, PROBLEMS);

  /**
   * Resolves the identity before each request, so that its errors are not mistaken for store errors. The SDK
   * caches the result.
   */
  private findIdentity(): void {
    const { middlewareStack, config } = this.client;
    middlewareStack.add(
      (next) => async (request) => {
        await config.credentials().catch((error: unknown) => {
          if (isProxyFailure(error)) throw error;
          throw new WorkloadIdentityError(this.location, describeAwsIdentitySource(process.env), error);
        });
        return next(request);
      },
      { step: "initialize", name: "findIdentity" },
    );
  }

  async put(key: string, body: Readable): Promise<void> {
    const parts = splitIntoUploadParts(body, UPLOAD_PART_BYTES, this.concurrency);
    const first = await readFirstUploadPart(parts);
    if (!first.isLast) return this.putParts(key, prependUploadPart(first, parts));
    const command = new PutObjectCommand({
      ...this.locateObject(key),
      ...this.objectSettings,
      ...this.buildBody(first.bytes),
    });
    await this.requests.send((abortOptions) => this.client.send(command, abortOptions), first.bytes.length);
  }

  async create(key: string, body: Buffer): Promise<boolean> {
    // A store that ignores If-None-Match would overwrite the object. Checking first reduces that to a brief
    // race.
    if ((await this.readSize(key)) !== undefined) return false;
    const write = (condition: { IfNoneMatch?: string }): Promise<unknown> => {
      const command = new PutObjectCommand({
        ...this.locateObject(key),
        ...this.objectSettings,
        ...this.buildBody(body),
        ...condition,
      });
      return this.requests.sendOnce((abortOptions) => this.client.send(command, abortOptions), body.length);
    };
    try {
      await write({ IfNoneMatch: "*" });
    } catch (error) {
      const codes = collectErrorCodes(error);
      if (codes.includes("PreconditionFailed")) return false;
      if (!codes.includes("NotImplemented")) throw error;
      await write({});
    }
    return true;
  }

  async read(key: string, from: number, version?: string, end?: number): Promise<ObjectDownload> {
    const range = formatByteRange(from, end);
    const rest = range !== undefined && { Range: range, IfMatch: version };
    const command = new GetObjectCommand({ ...this.locateObject(key), ...rest });
    const response = await this.requests.send((abortOptions) => this.client.send(command, abortOptions));
    return {
      body: response.Body as Readable,
      bytes: from + (response.ContentLength ?? 0),
      version: response.ETag,
    };
  }

  async *list(prefix: string, { shallow }: ListOptions = {}): AsyncGenerator<StoredObject, void, void> {
    let next: string | undefined;
    do {
      const page = { Bucket: this.bucket, Prefix: prefix, ContinuationToken: next };
      const command = new ListObjectsV2Command({ ...page, ...(shallow && { Delimiter: "/" }) });
      const response = await this.requests.send((abortOptions) => this.client.send(command, abortOptions));
      for (const { Key: key, Size: bytes = 0, LastModified: storedAt = new Date(0) } of response.Contents ??
        [])
        if (key !== undefined) yield { key, bytes, storedAt };
      for (const { Prefix: key } of response.CommonPrefixes ?? [])
        if (key !== undefined) yield buildFolderEntry(key);
      next = this.getNextToken(response);
    } while (next !== undefined);
  }

  async remove(key: string): Promise<void> {
    const command = new DeleteObjectCommand(this.locateObject(key));
    await this.requests.send((abortOptions) => this.client.send(command, abortOptions));
  }

  /** The SDK turns any other document, such as a proxy's error page, into an empty listing without these fields. */
  private getNextToken(page: ListObjectsV2Output): string | undefined {
    const { NextContinuationToken: next, IsTruncated: isTruncated, Name: bucket } = page;
    if (next) return next;
    if (isTruncated ?? bucket === undefined) throw createIncompleteListingError(this.location);
    return undefined;
  }

  private readonly locateObject = (key: string) => ({ Bucket: this.bucket, Key: key });

  /** Buckets with Object Lock reject writes without a checksum. */
  private readonly buildBody = (bytes: Buffer) => ({
    Body: bytes,
    ...(!this.isAws && { ContentMD5: createHash("md5").update(bytes).digest("base64") }),
  });

  /**
   * Returns undefined for any error, including a denied request, because the write gives a more useful error.
   */
  private async readSize(key: string): Promise<number | undefined> {
    const command = new HeadObjectCommand(this.locateObject(key));
    try {
      const { ContentLength = 0 } = await this.requests.sendOnce((abortOptions) =>
        this.client.send(command, abortOptions),
      );
      return ContentLength;
    } catch {
      return undefined;
    }
  }

  private async putParts(key: string, parts: AsyncIterable<MultipartUploadPart>): Promise<void> {
    const checked = this.isAws ? ({ ChecksumAlgorithm: "CRC32" } as const) : {};
    const begin = new CreateMultipartUploadCommand({
      ...this.locateObject(key),
      ...this.objectSettings,
      ...checked,
    });
    const { UploadId } = await this.requests.send((abortOptions) => this.client.send(begin, abortOptions));
    const upload = { ...this.locateObject(key), UploadId };
    const Parts: CompletedPart[] = [];
    let size = 0;
    const send = async ({ bytes }: MultipartUploadPart, PartNumber: number): Promise<void> => {
      const part = new UploadPartCommand({ ...upload, ...checked, PartNumber, ...this.buildBody(bytes) });
      const { ETag, ChecksumCRC32 } = await this.requests.send(
        (abortOptions) => this.client.send(part, abortOptions),
        bytes.length * this.concurrency, // Concurrent parts share the bandwidth.
      );
      Parts[PartNumber - 1] = { PartNumber, ETag, ...(this.isAws && { ChecksumCRC32 }) };
      size += bytes.length;
    };
    try {
      await sendUploadParts(parts, send, this.concurrency);
      const end = new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } });
      await this.requests.retry((attempt) =>
        this.requests
          .sendOnce((abortOptions) => this.client.send(end, abortOptions), size / ASSEMBLY_SPEED_FACTOR)
          .catch(async (error: unknown) => {
            // The response to an earlier attempt was lost.
            const isDone = attempt > 1 && collectErrorCodes(error).includes("NoSuchUpload");
            if (!isDone || (await this.readSize(key)) !== size) throw error;
          }),
      );
    } catch (error) {
      // Uploaded parts are billed until they are removed. If the abort fails too, that is left to the
      // bucket's lifecycle rules.
      const abort = new AbortMultipartUploadCommand(upload);
      await this.requests
        .sendOnce((abortOptions) => this.client.send(abort, abortOptions))
        .catch(() => undefined);
      throw error;
    }
  }
}

function createS3Client(
  config: S3StoreConfig,
  credentials: StoreCredentials | undefined,
  { limits, httpsAgent }: Omit<StoreBackendOptions, "session">,
): S3Client {
  const { endpoint, pathStyle = false } = config;
  return new S3Client({
    region:
      config.region ??
      credentials?.find(...S3_CREDENTIAL_KEYS.region) ??
      process.env.AWS_REGION ??
      "us-east-1",
    // Amazon redirects to the bucket's region. Most other stores ignore the region.
    followRegionRedirects: true,
    forcePathStyle: pathStyle,
    maxAttempts: 1,
    // The SDK also uses this handler for STS, but not for the identity services on the node.
    requestHandler: { connectionTimeout: limits.requestTimeoutMs, httpsAgent },
    // Backups have digests of their own.
    responseChecksumValidation: "WHEN_REQUIRED",
    // Other stores often reject the newer checksums, so they get Content-MD5.
    ...(!isAwsEndpoint(endpoint) && { requestChecksumCalculation: "WHEN_REQUIRED" }),
    ...(endpoint !== undefined && { endpoint }),
    // Without credentials, the SDK finds the pod's workload identity.
    ...(credentials && { credentials: extractS3Credentials(credentials) }),
  });
}

export const isAwsEndpoint = (endpoint: string | undefined): boolean =>
  endpoint === undefined || AWS_ENDPOINT.test(endpoint);

export function extractS3Credentials(
  credentials: StoreCredentials,
): NonNullable<S3ClientConfig["credentials"]> {
  const accessKeyId = credentials.find(...S3_CREDENTIAL_KEYS.accessKey);
  const secretAccessKey = credentials.find(...S3_CREDENTIAL_KEYS.secretKey);
  const sessionToken = credentials.find(...S3_CREDENTIAL_KEYS.sessionToken);
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw createMissingCredentialsError(credentials, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}
