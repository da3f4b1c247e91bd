/** Checks the options that name a path to which mysqld writes. The container's root file system is read-only. */
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import { POD_PATHS } from "../wire/paths";
import { toBareOptionName } from "../mysql/options";

const PATH_OPTION = /^(secure_file_priv|(slow_query|general)_log_file|innodb_temp_tablespaces_dir)$|tmpdir$/;

export const isPathOption = (bareName: string): boolean => PATH_OPTION.test(bareName);

/** Returns the problem and its remedy, to be printed after the option's name. */
export function describeOptionPathProblem(
  key: string,
  value: unknown,
  { pod, storage, overrides = [] }: Pick<MySQLClusterSpec, "pod" | "storage" | "overrides">,
): string | undefined {
  const name = toBareOptionName(key);
  if (!isPathOption(name)) return undefined;
  const paths = String(value)
    .split(":")
    .filter((path) => path.startsWith("/"));
  const mounts = [pod, ...overrides.map((one) => one.pod)].flatMap((one) => one?.volumeMounts ?? []);
  const added = [...mounts, ...(storage?.extra ?? [])].flatMap(({ mountPath }) => mountPath ?? []);
  const volumes = [POD_PATHS.data, POD_PATHS.run, POD_PATHS.tmp, "/dev", ...added];
  const outside = paths.find((path) => !volumes.some((volume) => isWithin(path, volume)));
  if (outside !== undefined)
    return `names ${outside}, which is not on a volume of the pod. Remove it, or mount a volume there with storage.extra.`;
  return name.endsWith("tmpdir") && paths.some((path) => isWithin(path, POD_PATHS.tmp))
    ? `names ${POD_PATHS.tmp}, where Kubernetes evicts the pod if temporary files grow too large. Remove it to use the data volume.`
    : undefined;
}

const isWithin = (path: string, directory: string): boolean =>
  `${path}/`.startsWith(directory.replace(/\/*$/, "/"));
