/**
 * Rejects names of stores, hosts and namespaces that cannot exist. The patterns are deliberately loose, because
 * S3-compatible services accept names that Amazon S3 does not.
 */
import { NAMESPACE_WILDCARD } from "../../api/kinds/listedNamespaces";
import { createAdvice, rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import type { StoreLocationSpec } from "../../api/kinds/storeLocation";

export interface NameFormat {
  readonly isValid: (name: string) => boolean;
  readonly problem: string;
  readonly remedy: string;
}

export const validateName = (
  path: FieldPath,
  got: string | undefined,
  { isValid, problem, remedy }: NameFormat,
): ValidationProblem[] =>
  got === undefined || isValid(got) ? [] : [rejectField(path, problem, { got, remedy })];

const matching = (pattern: RegExp, problem: string, remedy: string): NameFormat => ({
  isValid: (name) => pattern.test(name),
  problem,
  remedy,
});

const BUCKET_REMEDY = "Give only the name, such as shop-mysql, and put folders in prefix.";
/** An access point is named by its ARN, and Ceph has buckets such as tenant:name. */
const S3_BUCKET = matching(/^arn:\S+$|^[^\s/]+$/, "is not a bucket name", BUCKET_REMEDY);
const S3_REGION = matching(/^[^\s/]*$/, "is not a region", "Use a value such as eu-west-1.");
const GCS_BUCKET = matching(
  /^[a-z0-9][-a-z0-9_.]*$/,
  "is not a bucket name",
  "Use lowercase letters, digits, dashes, underscores and dots, and put folders in prefix.",
);
const GCS_KEY = matching(
  /^projects\/[^/]+\/locations\/[^/]+\/keyRings\/[^/]+\/cryptoKeys\/./,
  "is not the resource name of a key",
  "Use projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/KEY.",
);
/** Names such as $root belong to Azure's own containers. */
const AZURE_CONTAINER = matching(
  /^\$?[a-z0-9]+(-[a-z0-9]+)*$/,
  "is not a container name",
  "Use lowercase letters, digits and single dashes, and put folders in prefix.",
);
const NAMESPACE: NameFormat = {
  isValid: (name) => name === NAMESPACE_WILDCARD || /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name),
  problem: "is not a namespace name",
  remedy: 'List each namespace by name, or use "*" for all.',
};

/** An IPv6 address has at least two colons, so a single one introduces a port. */
export const HOST: NameFormat = {
  isValid: (host) => !/[\s/@,]/.test(host) && host.split(":").length !== 2,
  problem: "is not a host name or IP address",
  remedy: "Remove any scheme, port and path.",
};

export function validateStoreNames(at: FieldPath, store: StoreLocationSpec): ValidationProblem[] {
  const { s3, gcs, azure, nfs } = store;
  return [
    ...validateName([...at, "s3", "bucket"], s3?.bucket, S3_BUCKET),
    ...validateName([...at, "s3", "region"], s3?.region, S3_REGION),
    ...validateName([...at, "gcs", "bucket"], gcs?.bucket, GCS_BUCKET),
    ...validateName([...at, "gcs", "kmsKeyName"], gcs?.kmsKeyName, GCS_KEY),
    ...validateName([...at, "azure", "container"], azure?.container, AZURE_CONTAINER),
    ...validateName([...at, "nfs", "server"], nfs?.server, HOST),
    ...(["s3", "azure"] as const).flatMap((kind) =>
      validateEndpoint([...at, kind, "endpoint"], store[kind]?.endpoint),
    ),
    ...(["s3", "gcs", "azure"] as const).flatMap((kind) =>
      warnUrlAsPrefix([...at, kind, "prefix"], store[kind]?.prefix),
    ),
  ];
}

/** The message omits the value, which may contain a signature. */
const validateEndpoint = (path: FieldPath, endpoint: string | undefined): ValidationProblem[] =>
  endpoint === undefined || URL.canParse(endpoint)
    ? []
    : [rejectField(path, "is not a valid URL", { remedy: "Check its host name and port." })];

const warnUrlAsPrefix = (path: FieldPath, prefix = ""): ValidationProblem[] =>
  prefix.includes("://")
    ? [
        createAdvice(
          path,
          `the whole of prefix ${prefix} becomes part of each object's name. Give only the folder.`,
        ),
      ]
    : [];

export const validateNamespaceNames = (at: FieldPath, names: readonly string[] = []): ValidationProblem[] =>
  names.flatMap((name, i) => validateName([...at, i], name, NAMESPACE));
