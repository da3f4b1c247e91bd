/** Rules for creating a cluster from a VolumeSnapshot (spec.storage.dataSource). */
import { beginsWithSql } from "../../api/kinds/bootstrap";
import { plan, refuse, type Path, type Problem } from "../../api/kinds/problem";
import type { Change } from "./rule";

const AT: Path = ["spec", "storage", "dataSource"];

/** A cluster can have only one source of initial data. A second would be ignored. */
export function validateDataSource({ next, previous }: Change): Problem[] {
  const { storage, bootstrap } = next.spec;
  if (storage?.dataSource === undefined || previous !== undefined) return [];
  const other =
    bootstrap?.restore !== undefined
      ? "spec.bootstrap.restore"
      : beginsWithSql(next.spec)
        ? "the SQL in spec.bootstrap.init"
        : undefined;
  if (other === undefined) return [];
  return [refuse(AT, `cannot be combined with ${other}`, { remedy: "Remove one of them." })];
}

export function planDataSource({ next, previous }: Change): Problem[] {
  const { name } = next.spec.storage?.dataSource ?? {};
  if (name === undefined || previous !== undefined) return [];
  const size = "its first volume is at least as large as the snapshot needs";
  return [plan(AT, `${next.metadata.name} is restored from VolumeSnapshot ${name}; ${size}`)];
}
