/** Tests that existing Secrets from cloud tools and other operators work unchanged. */
import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { parseStoreCredentials, createMissingCredentialsError, readStoreCredentials } from "./credentials";
import { extractS3Credentials } from "./s3";

const S3_SECRETS: readonly Readonly<Record<string, string>>[] = [
  { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "key" },
  { accessKeyId: "id", secretAccessKey: "key" },
  { "access-key-id": "id", "secret-access-key": "key" },
  { "access-key": "id", "secret-key": "key" },
  { "s3-access-key": "id", "s3-secret-key": "key", "s3-endpoint": "http://minio" },
  { ACCESS_KEY_ID: "id", ACCESS_SECRET_KEY: "key" },
  { rootUser: "id", rootPassword: "key" },
  { AWS_ACCESS_KEY_ID: "id\n", AWS_SECRET_ACCESS_KEY: "key\r\n" },
  { cloud: "[default]\naws_access_key_id = id\naws_secret_access_key=key\n" },
];

test.each(S3_SECRETS)("finds the S3 keys in %j", (secret) => {
  const found = extractS3Credentials(parseStoreCredentials(Object.entries(secret)));
  expect(found).toEqual({ accessKeyId: "id", secretAccessKey: "key" });
});

test("passes on a session token with the S3 keys", () => {
  const session = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "key", AWS_SESSION_TOKEN: "token" };
  expect(extractS3Credentials(parseStoreCredentials(Object.entries(session)))).toMatchObject({
    sessionToken: "token",
  });
});

test("lists the keys of an incomplete Secret, but not its values", () => {
  const credentials = parseStoreCredentials([
    ["user", "porpoise"],
    ["empty", "\n"],
  ]);
  expect(createMissingCredentialsError(credentials, "AWS_ACCESS_KEY_ID").message).toBe(
    "the store's Secret has no usable credentials (keys found: user); add AWS_ACCESS_KEY_ID to it",
  );
  expect(() => extractS3Credentials(parseStoreCredentials([]))).toThrow(
    "the store's Secret has no usable credentials (keys found: none); add AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to it",
  );
});

test("a mounted Secret is read as Kubernetes lays it out", async () => {
  const folder = createTemporaryDirectory();
  await mkdir(join(folder, "..2026_12_21"));
  await writeFile(join(folder, "..2026_12_21/accessKeyId"), "id\n");
  await symlink("..2026_12_21", join(folder, "..data"));
  await symlink("..data/accessKeyId", join(folder, "accessKeyId"));
  const credentials = await readStoreCredentials(folder);
  expect(credentials.names).toEqual(["accessKeyId"]);
  expect(credentials.find("awsaccesskeyid", "accesskeyid")).toBe("id");
});
