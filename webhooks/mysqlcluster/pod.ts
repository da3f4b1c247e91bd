import { POD_ENV } from "../../api/wire/paths";
import { createAdvice, rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { warnSharedVolumeClaims } from "./mounts";
import { rejectReservedKey, rejectReservedMetadata } from "./reservedMetadata";
import type { ClusterAdmissionChange } from "./rule";
import { validateRunAsUser } from "./runAsUser";
import { listPodSettingsBlocks, type PodSettingsBlock } from "./podSettings";

/**
 * Variables that would bypass the configuration of the agent, Node.js or mysqld. The MYSQL_* variables of
 * libmysql move the socket and the port. NODE_* could run foreign code in the process that holds the lease,
 * which must not stall (I8). PORPOISE_HOLDER is left to the administrator (docs/adr/0008-the-holder.md).
 */
const RESERVED_ENV =
  /^(PORPOISE_(?!HOLDER$)|NODE_|MYSQL_(HOME|UNIX_PORT|TCP_PORT|GROUP_SUFFIX|PWD|HOST)$|MYSQLX_)/;
const POD_ENV_NAMES: ReadonlySet<string> = new Set(Object.values(POD_ENV));

/** A shorter period is not enough to flush even a small buffer pool. */
const MIN_ADVISED_GRACE_SECONDS = 60;

/**
 * The schema accepts shorter periods. They lose no data, but any shutdown may be killed and need crash
 * recovery.
 */
export function warnShortGracePeriod({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const { pod, readReplicas = [] } = next.spec;
  const own = [{ pod, at: ["spec", "pod"] as FieldPath }];
  const pools = readReplicas.map(({ pod: each }, i) => ({
    pod: each,
    at: ["spec", "readReplicas", i, "pod"],
  }));
  return [...own, ...pools].flatMap(({ pod: { terminationGracePeriodSeconds: seconds } = {}, at }) =>
    seconds === undefined || seconds >= MIN_ADVISED_GRACE_SECONDS
      ? []
      : [
          createAdvice(
            [...at, "terminationGracePeriodSeconds"],
            `MySQL may be killed after ${seconds} s and need crash recovery. Set terminationGracePeriodSeconds: ${MIN_ADVISED_GRACE_SECONDS} or more.`,
          ),
        ],
  );
}

/** Rejects reserved labels, annotations and variables, and settings that would break MySQL. */
export function validatePodSettings(change: ClusterAdmissionChange): ValidationProblem[] {
  const { spec } = change.next;
  return [
    ...rejectReservedMetadata(spec.inheritedMetadata ?? {}, ["spec", "inheritedMetadata"]),
    ...listPodSettingsBlocks(spec).flatMap((pod) => validateMetadataAndEnv(pod)),
    ...validateRunAsUser(change),
    ...warnSharedVolumeClaims(change),
    ...warnLifecycleHooks(change),
  ];
}

function validateMetadataAndEnv({ settings, fieldPath, isJob }: PodSettingsBlock): ValidationProblem[] {
  return [
    // In a Job's pod, the operator's metadata always overrides the user's.
    ...(isJob ? [] : rejectReservedMetadata(settings, fieldPath)),
    ...(settings.env ?? []).flatMap(({ name }, i) =>
      RESERVED_ENV.test(name) || POD_ENV_NAMES.has(name)
        ? [rejectReservedKey([...fieldPath, "env", i, "name"], name)]
        : [],
    ),
    ...(settings.envFrom ?? []).flatMap((source, i) =>
      validateEnvSource(source, [...fieldPath, "envFrom", i]),
    ),
  ];
}

function validateEnvSource(source: Readonly<Record<string, unknown>>, at: FieldPath): ValidationProblem[] {
  const named = ["configMapRef", "secretRef"].filter((kind) => isNamed(source[kind]));
  if (named.length === 1) return [];
  const remedy = "Set configMapRef.name or secretRef.name.";
  return [rejectField(at, "must refer to exactly one ConfigMap or Secret", { got: source, remedy })];
}

const isNamed = (value: unknown): boolean =>
  typeof value === "object" && value !== null && typeof (value as { name?: unknown }).name === "string";

/** A failed postStart hook kills the container, and a preStop hook uses up MySQL's grace period. */
function warnLifecycleHooks({ next }: ClusterAdmissionChange): ValidationProblem[] {
  return listPodSettingsBlocks(next.spec).flatMap(
    ({ settings: { lifecycle }, fieldPath, effectiveSettings, isJob }) => {
      if (isJob || !lifecycle) return [];
      const seconds = effectiveSettings.terminationGracePeriodSeconds ?? 0;
      const before = `MySQL starts shutting down only after this hook, within the rest of the ${seconds} s grace period.`;
      return [
        ...(lifecycle.postStart
          ? [
              createAdvice(
                [...fieldPath, "lifecycle"],
                "postStart: if this hook fails, Kubernetes kills and restarts the MySQL container.",
              ),
            ]
          : []),
        ...(lifecycle.preStop ? [createAdvice([...fieldPath, "lifecycle"], `preStop: ${before}`)] : []),
      ];
    },
  );
}
