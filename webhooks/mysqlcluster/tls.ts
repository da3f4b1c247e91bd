import { parseDurationMs } from "../../api/kinds/duration";
import { applyClusterDefaults } from "../../api/kinds/mysqlcluster";
import { hasSpecValueChanged } from "../../api/plan/diff";
import { resourceNames } from "../../api/kinds/names";
import { createAdvice, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import type { ClusterAdmissionChange } from "./rule";

/**
 * Prevents a certificate from being renewed continuously. The schema cannot, because CEL has no unit for
 * days.
 */
export function validateCertificateRenewal({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const { duration, renewBefore } = applyClusterDefaults(next.spec).tls;
  if (parseDurationMs(renewBefore) < parseDurationMs(duration)) return [];
  const remedy = "Use about a third of the duration.";
  return [
    rejectField(["spec", "tls", "renewBefore"], `must be shorter than duration ${duration}`, {
      got: renewBefore,
      remedy,
    }),
  ];
}

/**
 * An external certificate is requested or validated using only `sans`, but applications connect to the host
 * in their Secret.
 */
export function warnMissingCertificateHost({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const { tls } = next.spec;
  const { name, namespace } = next.metadata;
  const isExternal = tls?.secretName !== undefined || tls?.issuer !== undefined;
  if (!isExternal || tls.sans === undefined || !hasSpecValueChanged(previous?.spec.tls, tls)) return [];
  const [host = "", ...others] = [resourceNames.service(name), resourceNames.primaryService(name)].map(
    (service) => `${service}.${namespace}.svc`,
  );
  if (tls.sans.some((one) => [host, ...others].some((known) => one.startsWith(known)))) return [];
  const secret = resourceNames.appSecret(name);
  const message = `tls.sans does not include ${host}, the host in Secret ${secret}. Clients that verify the host name cannot connect.`;
  return [createAdvice(["spec", "tls", "sans"], message)];
}
