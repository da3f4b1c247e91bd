/** Validates per-instance storage settings (`spec.overrides[].storage`). */
import { instanceOrdinals, withDefaults } from "../../api/kinds/mysqlcluster";
import { VOTERS, votersOf } from "../../api/kinds/members";
import { names } from "../../api/kinds/names";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { parseQuantity } from "../../api/kinds/quantity";
import { groupSpec } from "../../api/plan/groups";
import { dataVolumesIn } from "../../api/plan/growth";
import { toleratedLosses } from "../../api/plan/quorum";
import type { Change } from "./rule";
import { adviseClassRemoved, hasVolumeOfClass } from "./storage";
import { shrinkProblems } from "./storageShrink";

export function validateOverriddenStorage(change: Change): Problem[] {
  const spec = withDefaults(change.next.spec);
  const whole = String(spec.storage.size);
  const small = (spec.overrides ?? []).flatMap(({ storage }, i): Problem[] => {
    if (storage?.size === undefined || parseQuantity(storage.size) >= parseQuantity(whole)) return [];
    const path: Path = ["spec", "overrides", i, "storage", "size"];
    const remedy = `Set ${whole} or more.`;
    return [
      refuse(path, "must not be below spec.storage.size, because every instance holds all the data", {
        got: String(storage.size),
        remedy,
      }),
    ];
  });
  return small.length > 0 ? small : changes(change);
}

/** Checks each remaining instance that has, or had, a storage override. */
function changes(change: Change): Problem[] {
  const { next, previous } = change;
  if (previous === undefined) return [];
  const [before, after] = [withDefaults(previous.spec), withDefaults(next.spec)];
  const own = new Set(
    [before, after].flatMap(({ overrides = [] }) =>
      overrides.flatMap(({ ordinals, storage }) => (storage === undefined ? [] : ordinals)),
    ),
  );
  const stay = instanceOrdinals(after).filter(
    (one) => own.has(one) && instanceOrdinals(before).includes(one),
  );
  const found = stay.flatMap((ordinal) => changesOf(change, ordinal));
  const error = found.find(({ severity }) => severity === "error");
  return error ? [error] : found.slice(0, 1);
}

function changesOf(change: Change, ordinal: number): Problem[] {
  const { next, previous } = change;
  const path: Path = ["spec", "overrides"];
  const [was, is] = [previous ?? next, next].map(
    ({ spec }) => groupSpec(withDefaults(spec), VOTERS, ordinal).storage,
  ) as [Storage, Storage];
  const name = names.instance(next.metadata.name, ordinal);
  const has = dataVolumesIn(previous?.status).find(({ instance }) => instance === name)?.has;
  const bytes = parseQuantity(is.size);
  const got = `${name} ${was.size} -> ${is.size}`;
  if (bytes < parseQuantity(was.size) && bytes < parseQuantity(has ?? was.size))
    return shrinkProblems(change, { path, got, group: VOTERS, bytes });
  if (was.storageClass === is.storageClass) return [];
  const moves = `${name} ${was.storageClass ?? "default"} -> ${is.storageClass ?? "default"}`;
  if (is.storageClass === undefined) return [adviseClassRemoved(path)];
  if (hasVolumeOfClass(change, name, is.storageClass)) return [];
  if (toleratedLosses(votersOf(next).length) > 0) return [];
  const remedy = "Set spec.instances: 3 first, or create a new cluster.";
  return [
    refuse(path, "requires rebuilding instances, but the cluster cannot tolerate an instance being down", {
      got: moves,
      remedy,
    }),
  ];
}

type Storage = ReturnType<typeof withDefaults>["storage"];
