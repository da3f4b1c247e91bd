/**
 * Tests the checksums that Amazon S3 and strictly compatible stores require, and which errors are retried.
 */
import { Readable } from "node:stream";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  FakeObjectStore,
  computeMd5Base64,
  buildStoreErrorResponse,
  type FakeStoreResponse,
  type FakeStoreRequest,
} from "../../test/samples/fakeObjectStore";
import { openBackupStore } from "./open";
import { UPLOAD_PART_BYTES } from "./multipart";
import { isAwsEndpoint } from "./s3";
import { RetentionPolicyError } from "./store";

let server: FakeObjectStore;
beforeEach(async () => {
  server = await FakeObjectStore.start("s3");
});
afterEach(() => {
  vi.unstubAllEnvs();
  server.close();
});

const isWrite = ({ method }: FakeStoreRequest): boolean => method === "PUT";
const SMALL = Buffer.from("a manifest");
const LARGE = Buffer.alloc(2 * UPLOAD_PART_BYTES + 5, "data");

function acceptRequest({ method, url, headers }: FakeStoreRequest): FakeStoreResponse {
  if (method === "HEAD") return { status: 404 };
  if (url.includes("uploads"))
    return {
      status: 200,
      body: "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>",
    };
  if (method === "POST")
    return {
      status: 200,
      body: "<CompleteMultipartUploadResult><ETag>e</ETag></CompleteMultipartUploadResult>",
    };
  const sum = headers["x-amz-checksum-crc32"];
  return { status: 200, headers: { etag: '"e"', ...(sum !== undefined && { "x-amz-checksum-crc32": sum }) } };
}

test("sends Content-MD5 with every write, as buckets with Object Lock require", async () => {
  server.respond = (request) =>
    isWrite(request) && request.headers["content-md5"] !== computeMd5Base64(request.body)
      ? buildStoreErrorResponse(400, "InvalidRequest")
      : acceptRequest(request);
  const store = await openBackupStore(server.config);
  await store.put("small", Readable.from([SMALL]));
  await store.put("large", Readable.from([LARGE]));
  expect(await store.putIfAbsent("manifest", SMALL)).toBe(true);
  expect(server.requests.filter(isWrite).map(({ body }) => body.length)).toEqual([
    SMALL.length,
    ...[UPLOAD_PART_BYTES, UPLOAD_PART_BYTES, 5],
    SMALL.length,
  ]);
});

test("sends CRC32 checksums to Amazon S3 at the start, with each part and on completion", async () => {
  vi.stubEnv("AWS_ENDPOINT_URL_S3", server.endpoint);
  server.respond = acceptRequest;
  const { endpoint: _, ...config } = server.config as { readonly endpoint?: string } & typeof server.config;
  const store = await openBackupStore(config);
  await store.put("large", Readable.from([LARGE]));
  const [begin, ...rest] = server.requests;
  expect(begin?.headers["x-amz-checksum-algorithm"]).toBe("CRC32");
  const sums = rest.filter(isWrite).map(({ headers }) => headers["x-amz-checksum-crc32"] ?? "none");
  expect(sums).toHaveLength(3);
  const completedSums = [...String(rest.at(-1)?.body).matchAll(/<ChecksumCRC32>([^<]+)/g)].map(
    ([, sum]) => sum,
  );
  expect(completedSums).toEqual(sums);
});

test.each([
  [undefined, true],
  ["https://s3.eu-west-1.amazonaws.com", true],
  ["https://bucket.vpce-1a2b.s3.eu-west-1.vpce.amazonaws.com/", true],
  ["https://s3.cn-north-1.amazonaws.com.cn", true],
  ["http://minio:9000", false],
  ["https://amazonaws.com.example", false],
  ["https://example/amazonaws.com", false],
])("detects whether %s is an AWS endpoint: %s", (endpoint, itIs) =>
  expect(isAwsEndpoint(endpoint)).toBe(itIs),
);

test.each([
  [400, "RequestTimeout"],
  [400, "ThrottlingException"],
  [400, "IncompleteBody"],
  [400, "BadDigest"],
  [409, "OperationAborted"],
  [403, "RequestLimitExceeded"],
  [503, "SlowDown"],
])("retries after the S3 error %i %s", async (status, code) => {
  let refused = 0;
  server.respond = (request) =>
    isWrite(request) && refused++ === 0 ? buildStoreErrorResponse(status, code) : acceptRequest(request);
  await (await openBackupStore(server.config)).put("small", Readable.from([SMALL]));
  expect(refused).toBe(2);
});

test.each([
  [409, "ObjectLocked"],
  [403, "ObjectLockedByBucketPolicy"],
])("distinguishes the S3 retention error %i %s from a missing permission", async (status, code) => {
  server.respond = () => buildStoreErrorResponse(status, code);
  const store = await openBackupStore(server.config);
  await expect(store.delete(["a"])).rejects.toThrow(RetentionPolicyError);
  await expect(store.put("a", Readable.from([SMALL]))).rejects.toThrow(
    `: a retention policy or hold prevents overwriting or deleting objects (${code}); wait until`,
  );
});
