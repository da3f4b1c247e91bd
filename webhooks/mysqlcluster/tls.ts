/** Validates certificate settings. */
import { parseDurationMs } from "../../api/kinds/duration";
import { withDefaults } from "../../api/kinds/mysqlcluster";
import { hasChanged } from "../../api/plan/diff";
import { names } from "../../api/kinds/names";
import { advise, refuse, type Problem } from "../../api/kinds/problem";
import type { Change } from "./rule";

/**
 * Prevents a certificate from being renewed continuously. The schema cannot, because CEL has no unit for
 * days.
 */
export function validateTls({ next }: Change): Problem[] {
  const { duration, renewBefore } = withDefaults(next.spec).tls;
  if (parseDurationMs(renewBefore) < parseDurationMs(duration)) return [];
  const remedy = "Use about a third of the duration.";
  return [
    refuse(["spec", "tls", "renewBefore"], `must be shorter than duration ${duration}`, {
      got: renewBefore,
      remedy,
    }),
  ];
}

/**
 * An external certificate is requested or validated using only `sans`, but applications connect to the host
 * in their Secret.
 */
export function adviseNames({ next, previous }: Change): Problem[] {
  const { tls } = next.spec;
  const { name, namespace } = next.metadata;
  const isOthers = tls?.secretName !== undefined || tls?.issuer !== undefined;
  if (!isOthers || tls.sans === undefined || !hasChanged(previous?.spec.tls, tls)) return [];
  const [host = "", ...others] = [names.service(name), names.primaryService(name)].map(
    (service) => `${service}.${namespace}.svc`,
  );
  if (tls.sans.some((one) => [host, ...others].some((known) => one.startsWith(known)))) return [];
  const secret = names.appSecret(name);
  const message = `tls.sans does not include ${host}, the host in Secret ${secret}. Clients that verify the host name cannot connect.`;
  return [advise(["spec", "tls", "sans"], message)];
}
