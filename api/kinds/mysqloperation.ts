/** The MySQLOperation resource. Its types are generated from crds/mysqloperation.yaml. */
import {
  MySQLOperationDefaults,
  type DefaultedMySQLOperationSpec,
  type MySQLOperationSpec,
  type MySQLOperationStatus,
} from "../generated/mysqloperation";
import { parseDurationMs } from "./duration";
import type { ApiObject } from "./object";

export type { MySQLOperationSpec, MySQLOperationStatus } from "../generated/mysqloperation";

export const MYSQLOPERATION_KIND = "MySQLOperation";

export type MySQLOperation = ApiObject<typeof MYSQLOPERATION_KIND, MySQLOperationSpec, MySQLOperationStatus>;

export type OperationType = MySQLOperationSpec["type"];

/** The operation types that this release implements. Admission rejects the others. */
export const SUPPORTED_TYPES = [
  "switchover",
  "restart",
  "rebuild",
  "stop",
  "start",
  "rotate",
  "reconfigure",
  "upgrade",
  "fence",
  "unfence",
  "failover",
  "verify",
  "promote",
] as const;
export type SupportedType = (typeof SUPPORTED_TYPES)[number];

export function isSupported(type: OperationType): type is SupportedType {
  return (SUPPORTED_TYPES as readonly string[]).includes(type);
}

/** The spec with the schema's defaults, as the API server would store it. */
export function withOperationDefaults(spec: MySQLOperationSpec): DefaultedMySQLOperationSpec {
  return { ...MySQLOperationDefaults, ...spec };
}

/**
 * The cap on `timeout`. An operation's preconditions do not hold for weeks, and an unfinished operation
 * blocks all others.
 */
export const TIMEOUT_MAX = "7d";

/** Returns `timeout`, capped at MAX_OPERATION_TIMEOUT. */
export function timeoutOf({ timeout }: Pick<DefaultedMySQLOperationSpec, "timeout">): string {
  const isLonger = parseDurationMs(timeout) > parseDurationMs(TIMEOUT_MAX);
  return isLonger ? TIMEOUT_MAX : String(timeout);
}
