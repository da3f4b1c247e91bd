/** Checks `spec.config` against the option files. Admission cannot read them, but the status shows their options. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { belongsToCharset } from "../../api/mysql/characterSets";
import { findOptionEntry } from "../../api/mysql/options";
import { hasSpecValueChanged } from "../../api/plan/diff";
import { findNewProblems } from "../common/newProblems";
import type { ClusterAdmissionChange } from "./rule";

const CHARSET = "character_set_server";
const COLLATION = "collation_server";

/** If the files are new or change later, the controller ignores and reports the line that does not match. */
export function validateCollationAgainstFiles({
  next,
  previous,
}: ClusterAdmissionChange): ValidationProblem[] {
  const { configFrom = [] } = next.spec;
  if (!previous || configFrom.length === 0 || hasSpecValueChanged(previous.spec.configFrom, configFrom))
    return [];
  const inFiles = inferFileOptions(previous);
  return findNewProblems((cluster) => rejectMismatch(cluster, inFiles), { next, previous });
}

interface FileOptions {
  readonly charset?: string;
  readonly collation?: string;
}

/** A character set that is in effect together with a collation may have been derived from it. */
function inferFileOptions({ spec, status }: MySQLCluster): FileOptions {
  const read = (name: string): string | undefined =>
    findOptionEntry(spec.config, name) ? undefined : findOptionEntry(status?.effective, name)?.value;
  return findOptionEntry(status?.effective, COLLATION)
    ? { collation: read(COLLATION) }
    : { charset: read(CHARSET) };
}

function rejectMismatch({ spec: { config } }: MySQLCluster, inFiles: FileOptions): ValidationProblem[] {
  const [charset, collation] = [findOptionEntry(config, CHARSET), findOptionEntry(config, COLLATION)];
  const reject = ({ key, value }: { readonly key: string; readonly value: string }, other: string) => [
    rejectField(["spec", "config", key], `does not match ${other} from an option file`, {
      got: value,
      remedy: "Set both options here, or change the file first.",
    }),
  ];
  if (charset && !collation && inFiles.collation && !belongsToCharset(inFiles.collation, charset.value))
    return reject(charset, `${COLLATION} ${inFiles.collation}`);
  if (collation && !charset && inFiles.charset && !belongsToCharset(collation.value, inFiles.charset))
    return reject(collation, `${CHARSET} ${inFiles.charset}`);
  return [];
}
