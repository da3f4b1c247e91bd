/** Rules for creating a cluster from a VolumeSnapshot (spec.storage.dataSource). */
import { bootstrapsWithSql } from "../../api/kinds/bootstrap";
import {
  createPlanEntry,
  rejectField,
  type FieldPath,
  type ValidationProblem,
} from "../../api/kinds/problem";
import type { ClusterAdmissionChange } from "./rule";

const AT: FieldPath = ["spec", "storage", "dataSource"];

/** A cluster can have only one source of initial data. A second would be ignored. */
export function validateSnapshotSource({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const { storage, bootstrap } = next.spec;
  if (storage?.dataSource === undefined || previous !== undefined) return [];
  const other =
    bootstrap?.restore !== undefined
      ? "spec.bootstrap.restore"
      : bootstrapsWithSql(next.spec)
        ? "the SQL in spec.bootstrap.init"
        : undefined;
  if (other === undefined) return [];
  return [rejectField(AT, `cannot be combined with ${other}`, { remedy: "Remove one of them." })];
}

export function describeSnapshotBootstrap({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const { name } = next.spec.storage?.dataSource ?? {};
  if (name === undefined || previous !== undefined) return [];
  const size = "its first volume is at least as large as the snapshot needs";
  return [createPlanEntry(AT, `${next.metadata.name} is restored from VolumeSnapshot ${name}; ${size}`)];
}
