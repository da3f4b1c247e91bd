/** An upgrade starts from the previous release: every running MySQL pod must have been created by it or later. Pure. */
import type { V1PodSpec } from "@kubernetes/client-node";
import { POD_ENV } from "./paths";

export const PREVIOUS_RELEASE = "0.6.0";

/**
 * The pod decides, not its agent: an agent update leaves the supervisor old, and a rerun of the init container
 * brings the old agent back. Release 0.6.0 added the pod's UID to the agent's environment.
 */
export function isPodTooOld({ spec }: { readonly spec?: Partial<V1PodSpec> }): boolean {
  const names = spec?.containers?.flatMap(({ env = [] }) => env.map(({ name }) => name)) ?? [];
  return names.includes(POD_ENV.instance) && !names.includes(POD_ENV.podUid);
}
