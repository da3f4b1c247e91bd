/** Decides whether the sandbox downloads Kubernetes or compiles it. Pure. */
import { UserFacingError } from "../scripts/lib/run";

export type KubernetesOrigin = "conda" | "source";

interface OriginFacts {
  /** The value of `KUBERNETES_FROM`, which overrides the choice. */
  readonly requested?: string | undefined;
  /** The origins whose programs are already in the cache. */
  readonly cached: readonly KubernetesOrigin[];
  readonly hasMicromamba: boolean;
}

/** Chooses the origin that needs the least work. @throws UserFacingError if the requested one is unusable. */
export function chooseKubernetesOrigin({
  requested = "",
  cached,
  hasMicromamba,
}: OriginFacts): KubernetesOrigin {
  if (!["", "conda", "source"].includes(requested))
    throw new UserFacingError(`KUBERNETES_FROM must be conda or source; got ${JSON.stringify(requested)}.`);
  if (requested === "source") return "source";
  if (cached.includes("conda")) return "conda";
  if (requested === "") return hasMicromamba && !cached.includes("source") ? "conda" : "source";
  if (hasMicromamba) return "conda";
  throw new UserFacingError(
    "KUBERNETES_FROM=conda needs micromamba on the PATH. Install it, or unset the variable.",
  );
}
