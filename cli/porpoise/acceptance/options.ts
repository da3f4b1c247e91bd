import { parseQuantityNanos } from "../../../api/kinds/quantity";
import { createUsageError } from "../../plugin/framework/errors";
import type { FlagDefinitions, FlagValues } from "../../plugin/framework/flags";
import type { NamespacedName } from "../../plugin/actions/names";

const DEFAULT_VOLUME_SIZE = "10Gi";

export const ACCEPTANCE_FLAGS = {
  "storage-class": {
    type: "string",
    valueName: "NAME",
    help: "StorageClass to test. Defaults to the default StorageClass.",
  },
  "volume-size": {
    type: "string",
    valueName: "SIZE",
    defaultText: DEFAULT_VOLUME_SIZE,
    help: "Size of each volume.",
  },
  "mysql-image": {
    type: "string",
    valueName: "IMAGE",
    help: "MySQL image to test, with its tag. Defaults to the installation's image.",
  },
  "image-pull-secret": {
    type: "string",
    valueName: "NAMESPACE/NAME",
    help: "Secret with the credentials for a private registry.",
  },
  store: {
    type: "string",
    valueName: "NAMESPACE/NAME",
    help: "MySQLBackupStore to test. Without one, backup and restore are skipped.",
  },
  skip: {
    type: "string",
    valueName: "CHECK",
    multiple: true,
    choices: ["fsync", "network", "failover", "expansion", "backup", "restore"],
    help: "Check to skip. Can be repeated.",
  },
  "test-namespace": {
    type: "string",
    valueName: "NAME",
    help: "Name of the temporary namespace, which must not exist. Defaults to a random name.",
  },
} as const satisfies FlagDefinitions;

export interface AcceptanceOptions {
  /** The unique name of this run, which also names its folder in the store. */
  readonly id: string;
  readonly namespace: string;
  readonly storageClass?: string;
  readonly volumeSize: string;
  readonly image?: string;
  readonly pullSecret?: NamespacedName;
  readonly store?: NamespacedName;
  readonly skip: readonly string[];
}

const NAMESPACE = "[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?";

/** @throws CliError that names the invalid flag */
export function parseAcceptanceOptions(
  flags: FlagValues<typeof ACCEPTANCE_FLAGS>,
  id: string,
): AcceptanceOptions {
  const { "test-namespace": namespace = id, "volume-size": volumeSize = DEFAULT_VOLUME_SIZE } = flags;
  if (!new RegExp(`^${NAMESPACE}$`).test(namespace))
    throw createUsageError(`--test-namespace must be a valid namespace name; got "${namespace}"`);
  if ((parseQuantityNanos(volumeSize) ?? 0n) <= 0n)
    throw createUsageError(`--volume-size must be a size such as 20Gi; got "${volumeSize}"`);
  return {
    id,
    namespace,
    storageClass: flags["storage-class"],
    volumeSize,
    image: flags["mysql-image"],
    pullSecret: parseNamespacedName("image-pull-secret", flags["image-pull-secret"]),
    store: parseNamespacedName("store", flags.store),
    skip: flags.skip,
  };
}

function parseNamespacedName(flag: string, text: string | undefined): NamespacedName | undefined {
  if (text === undefined) return undefined;
  const [, namespace, name] = new RegExp(`^(${NAMESPACE})/([a-z0-9][-a-z0-9.]*)$`).exec(text) ?? [];
  if (namespace === undefined || name === undefined)
    throw createUsageError(`--${flag} must have the form NAMESPACE/NAME; got "${text}"`);
  return { namespace, name };
}
