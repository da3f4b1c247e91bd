/** Validates user-supplied pod settings. */
import { POD_ENV } from "../../api/wire/paths";
import { advise, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { adviseSharedVolumes } from "./mounts";
import { reserved, validateMetadata } from "./ourMetadata";
import type { Change } from "./rule";
import { validateUsers } from "./users";
import { writtenPods, type WrittenPod } from "./writtenPods";

/**
 * Variables that would bypass the configuration of the agent, Node.js or mysqld. The MYSQL_* variables of
 * libmysql move the socket and the port. NODE_* could run foreign code in the process that holds the lease,
 * which must not stall (I8). PORPOISE_HOLDER is left to the administrator (docs/adr/0008-the-holder.md).
 */
const OUR_ENV =
  /^(PORPOISE_(?!HOLDER$)|NODE_|MYSQL_(HOME|UNIX_PORT|TCP_PORT|GROUP_SUFFIX|PWD|HOST)$|MYSQLX_)/;
const POD_ENV_NAMES: ReadonlySet<string> = new Set(Object.values(POD_ENV));

/** A shorter period is not enough to flush even a small buffer pool. */
const SHORT_GRACE = 60;

/**
 * The schema accepts shorter periods. They lose no data, but any shutdown may be killed and need crash
 * recovery.
 */
export function adviseGracePeriod({ next }: Change): Problem[] {
  const { pod, readReplicas = [] } = next.spec;
  const own = [{ pod, at: ["spec", "pod"] as Path }];
  const pools = readReplicas.map(({ pod: each }, i) => ({
    pod: each,
    at: ["spec", "readReplicas", i, "pod"],
  }));
  return [...own, ...pools].flatMap(({ pod: { terminationGracePeriodSeconds: seconds } = {}, at }) =>
    seconds === undefined || seconds >= SHORT_GRACE
      ? []
      : [
          advise(
            [...at, "terminationGracePeriodSeconds"],
            `MySQL may be killed after ${seconds} s and need crash recovery. Set terminationGracePeriodSeconds: ${SHORT_GRACE} or more.`,
          ),
        ],
  );
}

/** Rejects reserved labels, annotations and variables, and settings that would break MySQL. */
export function validatePod(change: Change): Problem[] {
  const { spec } = change.next;
  return [
    ...validateMetadata(spec.inheritedMetadata ?? {}, ["spec", "inheritedMetadata"]),
    ...writtenPods(spec).flatMap((pod) => validateOne(pod)),
    ...validateUsers(change),
    ...adviseSharedVolumes(change),
    ...adviseHooks(change),
  ];
}

function validateOne({ own, at, isJob }: WrittenPod): Problem[] {
  return [
    // In a Job's pod, the operator's metadata always overrides the user's.
    ...(isJob ? [] : validateMetadata(own, at)),
    ...(own.env ?? []).flatMap(({ name }, i) =>
      OUR_ENV.test(name) || POD_ENV_NAMES.has(name) ? [reserved([...at, "env", i, "name"], name)] : [],
    ),
    ...(own.envFrom ?? []).flatMap((source, i) => validateSource(source, [...at, "envFrom", i])),
  ];
}

function validateSource(source: Readonly<Record<string, unknown>>, at: Path): Problem[] {
  const named = ["configMapRef", "secretRef"].filter((kind) => isNamed(source[kind]));
  if (named.length === 1) return [];
  const remedy = "Set configMapRef.name or secretRef.name.";
  return [refuse(at, "must refer to exactly one ConfigMap or Secret", { got: source, remedy })];
}

const isNamed = (value: unknown): boolean =>
  typeof value === "object" && value !== null && typeof (value as { name?: unknown }).name === "string";

/** A failed postStart hook kills the container, and a preStop hook uses up MySQL's grace period. */
function adviseHooks({ next }: Change): Problem[] {
  return writtenPods(next.spec).flatMap(({ own: { lifecycle }, at, whole, isJob }) => {
    if (isJob || !lifecycle) return [];
    const seconds = whole.terminationGracePeriodSeconds ?? 0;
    const before = `MySQL starts shutting down only after this hook, within the rest of the ${seconds} s grace period.`;
    return [
      ...(lifecycle.postStart
        ? [
            advise(
              [...at, "lifecycle"],
              "postStart: if this hook fails, Kubernetes kills and restarts the MySQL container.",
            ),
          ]
        : []),
      ...(lifecycle.preStop ? [advise([...at, "lifecycle"], `preStop: ${before}`)] : []),
    ];
  });
}
