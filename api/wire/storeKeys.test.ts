/** Jobs in other namespaces receive exactly the Secret keys that the store reads. */
import { expect, test } from "vitest";
import { isStoreCredential } from "./storeKeys";

test.each<[Parameters<typeof isStoreCredential>[0], string, string, boolean]>([
  ["s3", "AWS_ACCESS_KEY_ID", "AKIA", true],
  ["s3", "password", "x", true],
  ["s3", "cloud", "[default]\naws_access_key_id = AKIA\naws_secret_access_key = x", true],
  ["s3", "tls.key", "-----BEGIN PRIVATE KEY-----", false],
  ["s3", "key.json", '{"type": "service_account"}', false],
  ["gcs", "any-name", '{"type": "service_account"}', true],
  ["gcs", "password", "x", false],
  ["gcs", "settings", '{"port": 3306}', false],
  ["azure", "AZURE_STORAGE_KEY", "x", true],
  ["azure", "env", "AZURE_STORAGE_ACCOUNT=shop\nAZURE_STORAGE_KEY=x", true],
  ["azure", "password", "x", false],
  ["directory", "password", "x", false],
])("decides whether a store of kind %s reads the Secret key %s", (kind, name, value, expected) =>
  expect(isStoreCredential(kind, name, value)).toBe(expected),
);
