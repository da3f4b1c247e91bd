/**
 * Decides whether Kubernetes can change a running pod's CPU and memory through the `resize` subresource, or
 * whether the pod must restart. Admission and the controller share these functions.
 */
import { exactQuantity } from "../kinds/quantity";

type Amount = string | number | undefined;

interface Amounts {
  readonly cpu?: Amount;
  readonly memory?: Amount;
  readonly "ephemeral-storage"?: Amount;
}

export interface Resources {
  readonly requests?: Amounts;
  readonly limits?: Amounts;
}

/** First minor version of Kubernetes that resizes running containers. */
const IN_PLACE = 33;
/** First minor version of Kubernetes that can also lower a memory limit in place. */
const LESS_MEMORY = 34;

const PARTS = ["requests", "limits"] as const;
const NAMES = ["cpu", "memory"] as const;

const amountOf = (amounts: Amounts | undefined, name: keyof Amounts): bigint | undefined => {
  const amount = amounts?.[name];
  return amount === undefined ? undefined : exactQuantity(amount);
};

const DISK = "ephemeral-storage";

/** Compares by value, regardless of notation. */
export const isSameSize = (a: Resources, b: Resources): boolean =>
  PARTS.every((part) => NAMES.every((name) => amountOf(a[part], name) === amountOf(b[part], name)));

/** A pod has the Guaranteed QoS class if every limit is set and equals its request. */
function isGuaranteed({ requests, limits }: Resources): boolean {
  return NAMES.every((name) => {
    const limit = amountOf(limits, name);
    return limit !== undefined && limit === (amountOf(requests, name) ?? limit);
  });
}

/**
 * Kubernetes never changes a pod's QoS class or removes a request or limit in place. `minor` is 34 for
 * Kubernetes 1.34. If the version is unknown, the resize is attempted.
 */
export function isInPlace(was: Resources, wanted: Resources, minor = LESS_MEMORY): boolean {
  const isOther = PARTS.some((part) => amountOf(was[part], DISK) !== amountOf(wanted[part], DISK));
  const isTakenAway = PARTS.some((part) =>
    NAMES.some(
      (name) => amountOf(was[part], name) !== undefined && amountOf(wanted[part], name) === undefined,
    ),
  );
  if (minor < IN_PLACE || isOther || isTakenAway || isGuaranteed(was) !== isGuaranteed(wanted)) return false;
  return minor >= LESS_MEMORY || !isLessMemory(was, wanted);
}

function isLessMemory(was: Resources, wanted: Resources): boolean {
  const [before, after] = [amountOf(was.limits, "memory"), amountOf(wanted.limits, "memory")];
  return before !== undefined && after !== undefined && after < before;
}

/** Returns the memory that mysqld is sized for: the limit, or else the request, if either is set. */
export function memoryIn({ requests, limits }: Resources): number | undefined {
  const exact = amountOf(limits, "memory") ?? amountOf(requests, "memory");
  return exact === undefined ? undefined : Number(exact / 10n ** 9n);
}
