/** The MySQLOperation resource. Its types are generated from crds/mysqloperation.yaml. */
import {
  MySQLOperationDefaults,
  type DefaultedMySQLOperationSpec,
  type MySQLOperationSpec,
  type MySQLOperationStatus,
} from "../generated/mysqloperation";
import { parseDurationMs } from "./duration";
import { LABEL } from "./labels";
import type { PorpoiseResource } from "./object";

export type { MySQLOperationSpec, MySQLOperationStatus } from "../generated/mysqloperation";

export const MYSQLOPERATION_KIND = "MySQLOperation";

export type MySQLOperation = PorpoiseResource<
  typeof MYSQLOPERATION_KIND,
  MySQLOperationSpec,
  MySQLOperationStatus
>;

export type OperationType = MySQLOperationSpec["type"];

/** Returns undefined unless the operation is an automatic replacement. */
export function getReplacedInstanceName({ metadata, spec }: MySQLOperation): string | undefined {
  const name = metadata.labels?.[LABEL.replaces];
  return name !== undefined && spec.rebuild?.instances.join() === name ? name : undefined;
}

/** The spec with the schema's defaults, as the API server would store it. */
export function applyOperationDefaults(spec: MySQLOperationSpec): DefaultedMySQLOperationSpec {
  return { ...MySQLOperationDefaults, ...spec };
}

/**
 * The cap on `timeout`. An operation's preconditions do not hold for weeks, and an unfinished operation
 * blocks all others.
 */
export const MAX_OPERATION_TIMEOUT = "7d";

const DEFAULT_OPERATION_TIMEOUT = "1h";

/** These take longer the more data there is. The others must not take effect hours after the request. */
const SIZE_DEPENDENT_TYPES: readonly MySQLOperationSpec["type"][] = [
  "rebuild",
  "restart",
  "upgrade",
  "reconfigure",
  "start",
  "unfence",
  "verify",
];

/** Whether the timeout counts from the operation's last progress once it is running. */
export const usesProgressTimeout = ({ type, timeout }: MySQLOperationSpec): boolean =>
  timeout === undefined && SIZE_DEPENDENT_TYPES.includes(type);

/** Returns `timeout` or its default, capped at MAX_OPERATION_TIMEOUT. */
export function getOperationTimeout({
  timeout = DEFAULT_OPERATION_TIMEOUT,
}: Pick<MySQLOperationSpec, "timeout">): string {
  const isLonger = parseDurationMs(timeout) > parseDurationMs(MAX_OPERATION_TIMEOUT);
  return isLonger ? MAX_OPERATION_TIMEOUT : String(timeout);
}
