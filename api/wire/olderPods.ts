/** An upgrade starts from the previous release: every running MySQL pod must have been created by it or later. Pure. */
import type { V1PodSpec } from "@kubernetes/client-node";
import { ANNOTATION } from "../kinds/labels";
import { POD_ENV } from "./paths";

export const PREVIOUS_RELEASE = "0.7.0";

interface PodOrTemplate {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec?: Partial<V1PodSpec>;
}

/**
 * The pod decides, not its agent: an agent update leaves the supervisor old, and a rerun of the init container
 * brings the old agent back. Releases before 0.7.0 wrote no annotation.
 */
export function isPodTooOld({ metadata, spec }: PodOrTemplate): boolean {
  const hasAgent = spec?.containers?.some(({ env = [] }) =>
    env.some(({ name }) => name === POD_ENV.instance),
  );
  const release = metadata?.annotations?.[ANNOTATION.release] ?? "0";
  return hasAgent === true && release.localeCompare(PREVIOUS_RELEASE, "en", { numeric: true }) < 0;
}
