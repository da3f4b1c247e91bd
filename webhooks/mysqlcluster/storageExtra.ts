/** Rules and plan for extra volumes (`spec.storage.extra`). */
import { extraVolumes, type ExtraVolume } from "../../api/plan/extraVolumes";
import { withDefaults } from "../../api/kinds/mysqlcluster";
import { advise, plan, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { parseQuantity } from "../../api/kinds/quantity";
import type { SpecChange } from "../../api/plan/state";
import { reservedPaths } from "./mounts";
import { OF_MEMBERS, reserved } from "./ourParts";
import type { Change } from "./rule";
import { writtenPods } from "./writtenPods";

const PATH: Path = ["spec", "storage", "extra"];

export function validateExtraStorage({ next, previous }: Change): Problem[] {
  const extra = next.spec.storage?.extra ?? [];
  return [
    ...extra.flatMap((one, i) => [
      ...(OF_MEMBERS.volumes.includes(one.name) ? [reserved([...PATH, i, "name"], one.name)] : []),
      ...lasting(one, previous?.spec.storage?.extra, [...PATH, i]),
    ]),
    ...reservedPaths(extra, PATH),
    ...twice(next, extra),
  ];
}

/** An extra volume cannot shrink or change class, because its contents are never copied. */
function lasting(one: ExtraVolume, former: readonly ExtraVolume[] = [], at: Path): Problem[] {
  const before = former.find(({ name }) => name === one.name);
  if (before === undefined) return [];
  const remedy = "Revert the change, or add a volume with a different name.";
  const isSmaller = parseQuantity(one.size) < parseQuantity(before.size);
  const [was, is] = [before, one].map(({ storageClass = "default" }) => storageClass);
  return [
    ...(isSmaller
      ? [refuse([...at, "size"], "cannot shrink", { got: `${before.size} -> ${one.size}`, remedy })]
      : []),
    ...(was === is
      ? []
      : [refuse([...at, "storageClass"], "cannot be changed", { got: `${was} -> ${is}`, remedy })]),
  ];
}

/** Kubernetes rejects a pod with duplicate volume names or mount paths. */
function twice({ spec }: Change["next"], extra: readonly ExtraVolume[]): Problem[] {
  const pods = writtenPods(spec).filter(({ isJob }) => !isJob);
  const names = new Set(pods.flatMap(({ whole }) => (whole.volumes ?? []).map(({ name }) => name)));
  const mounts = pods.flatMap(({ whole }) => (whole.volumeMounts ?? []).map(({ mountPath }) => mountPath));
  const remedy = "Choose a different value.";
  return extra.flatMap(({ name, mountPath }, i) => {
    const others = [...mounts, ...extra.slice(0, i).map((one) => one.mountPath)];
    return [
      ...(names.has(name)
        ? [refuse([...PATH, i, "name"], "is already used in pod.volumes", { got: name, remedy })]
        : []),
      ...(others.includes(mountPath)
        ? [refuse([...PATH, i, "mountPath"], "is used by another mount", { got: mountPath, remedy })]
        : []),
    ];
  });
}

/** Describes added and removed volumes. Other lines of the plan cover mounts and expansion. */
export function extraLines({ before, after }: SpecChange): Problem[] {
  const [was, is] = [before, after].map((spec) => extraVolumes(withDefaults(spec).storage));
  const lacking = (some: typeof was = [], others: typeof was = []) =>
    some.filter(({ name }) => !others.some((one) => one.name === name));
  return [
    ...lacking(is, was).map(({ name, size }) =>
      plan(PATH, `add: volume ${name} of ${size} for each instance`),
    ),
    ...lacking(was, is).map(({ name }) =>
      advise(
        PATH,
        `volume ${name} is unmounted, but its PVCs are kept. Remove them with kubectl delete pvc ${name}-<instance>-0.`,
      ),
    ),
  ];
}
