/**
 * The Secret keys from which a store reads its credentials, covering the names that users and other tools
 * give them. Names are normalised, as in `accesskeyid`. Only these keys are copied for a Job in another
 * namespace.
 */
import type { BackupStoreConfig } from "./backups";

export const S3_CREDENTIAL_KEYS = {
  accessKey: ["awsaccesskeyid", "accesskeyid", "accesskey", "s3accesskey", "rootuser", "username"],
  secretKey: [
    ...["awssecretaccesskey", "secretaccesskey", "accesssecretkey", "secretkey"],
    ...["s3secretkey", "rootpassword", "password"],
  ],
  sessionToken: ["awssessiontoken", "sessiontoken", "accesssessiontoken"],
  region: ["awsregion", "awsdefaultregion", "region"],
} as const;

export const AZURE_CREDENTIAL_KEYS = {
  account: [
    ...["azurestorageaccount", "azurestorageaccountname", "azureaccountname", "azureblobaccount"],
    ...["storageaccount", "storageaccountname", "accountname", "account"],
  ],
  key: [
    ...["azurestoragekey", "azurestorageaccountkey", "azurestorageaccesskey", "azureaccountkey"],
    ...["azureblobkey", "storagekey", "storageaccountkey", "accountkey", "accesskey", "key", "key1"],
  ],
  sas: ["azurestoragesastoken", "azuresastoken", "storagesastoken", "sastoken", "sas"],
  connection: ["azurestorageconnectionstring", "azureconnectionstring", "connectionstring"],
} as const;

/** The keys of a `kubernetes.io/basic-auth` Secret. */
export const PROXY_CREDENTIAL_KEYS: readonly string[] = ["username", "password"];

export const normaliseCredentialKey = (name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, "");

/**
 * Matches a line of a credentials file as used by cloud CLIs and Velero: `aws_access_key_id = …`,
 * `AZURE_STORAGE_KEY=…`.
 */
export const CREDENTIAL_LINE_PATTERN = /^[ \t]*(\w+)[ \t]*=[ \t]*(\S+)[ \t]*$/gm;

const NAMES: Readonly<Partial<Record<BackupStoreConfig["kind"], ReadonlySet<string>>>> = {
  s3: new Set(Object.values(S3_CREDENTIAL_KEYS).flat()),
  azure: new Set(Object.values(AZURE_CREDENTIAL_KEYS).flat()),
};

/** Returns true if the Secret entry is a credential for this kind of store, or a file that contains one. */
export function isStoreCredential(kind: BackupStoreConfig["kind"], name: string, value: string): boolean {
  if (kind === "gcs") return isGoogleCredentialFile(value);
  const known = NAMES[kind];
  if (!known) return false;
  if (known.has(normaliseCredentialKey(name))) return true;
  return [...value.matchAll(CREDENTIAL_LINE_PATTERN)].some(([, one = ""]) =>
    known.has(normaliseCredentialKey(one)),
  );
}

/** Google credentials are JSON files and can have any name. */
function isGoogleCredentialFile(value: string): boolean {
  try {
    return typeof (JSON.parse(value) as { readonly type?: unknown } | null)?.type === "string";
  } catch {
    return false;
  }
}
