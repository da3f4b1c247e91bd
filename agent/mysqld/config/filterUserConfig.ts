/**
 * Removes the lines that the controller never writes from the ConfigMap's my.cnf. Editing a ConfigMap
 * bypasses admission, and must not allow anyone to run code in mysqld or to disable its authentication. Pure.
 */
import { canonicaliseOptionName } from "../../../api/mysql/options";
import { isReservedOption } from "../../../api/mysql/reservedOptions";

/** The controller requests the administrative interface with this reserved option (replicationPort.ts). */
const CONTROLLER_OPTIONS = ["admin_port"];
/** Where MySQL is installed, and who runs it. In a pod the image decides both. */
const INSTALLATION_OPTIONS = ["basedir", "plugin_dir", "user"];

const NO_OPTION = /^[ \t]*(?:[#;]|\[[\w.-]+\]\s*$|\r?$)/;
const OPTION_NAME = /^[ \t]*([a-z][\w.-]*)[ \t]*(?:[=#]|\r?$)/i;

export interface FilteredMyCnf {
  readonly text: string;
  /** Line numbers, from 1. The lines themselves may contain secrets. */
  readonly droppedLines: readonly number[];
}

/** Keeps comments, group headers and well-formed options that are not reserved. Drops everything else. */
export function filterUserMyCnf(
  userConfig: string,
  { isOutsidePod = false }: { readonly isOutsidePod?: boolean } = {},
): FilteredMyCnf {
  const exceptions = [...CONTROLLER_OPTIONS, ...(isOutsidePod ? INSTALLATION_OPTIONS : [])];
  const isAllowed = (line: string): boolean => {
    const name = OPTION_NAME.exec(line)?.[1];
    if (name === undefined) return NO_OPTION.test(line);
    return !isReservedOption(name) || exceptions.includes(canonicaliseOptionName(name));
  };
  const lines = userConfig.split("\n");
  return {
    text: lines.filter(isAllowed).join("\n"),
    droppedLines: lines.flatMap((line, index) => (isAllowed(line) ? [] : index + 1)),
  };
}
