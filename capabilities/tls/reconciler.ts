/** The reconcilers that issue and roll out the cluster's certificates. */
import { parseDurationMs } from "../../api/kinds/duration";
import { names } from "../../api/kinds/names";
import { SECRETS } from "../cluster/secrets";
import type { Reconciler } from "../run/reconciler";
import { bad, good, type Facts, type Finding } from "../run/status/facts";
import { reconcileRotation } from "./authority";
import { reconcileCertified } from "./certified";
import { reconcileTls } from "./reconcile";

const CERT_MANAGER = "cert-manager.io/v1";
const DAY_MS = 86_400_000;
/**
 * Renewal has been failing for a long time once less than this, and less than a quarter of `renewBefore`,
 * remains.
 */
const EXPIRING_MS = 7 * DAY_MS;

export const certificatesReconciler: Reconciler = {
  name: "tls",
  rights: [
    SECRETS,
    {
      apiVersion: CERT_MANAGER,
      kinds: ["Certificate"],
      verbs: ["get", "create", "patch", "delete"],
      why: "requests the certificate for `spec.tls.issuer`; has no effect without cert-manager",
    },
    {
      apiVersion: CERT_MANAGER,
      kinds: ["CertificateRequest"],
      verbs: ["get"],
      why: "reports the issuer's progress and errors",
    },
  ],
  podsDependOnIt: true,
  alsoWhileHeld: true,
  reconcile: reconcileTls,
  conditions: (facts) => [tlsValid(facts)],
  status: ({ observed, cluster }) => ({ tls: observed.tls?.shown ?? cluster.status?.tls }),
  events: ({ observed }) =>
    (observed.tls?.renewed ?? []).map((message) => ({ reason: "CertificateRenewed", message })),
};

/** Runs after the members reconciler, because each member reports whether it uses the admin port. */
export const certificateRolloutReconciler: Reconciler = {
  name: "certified",
  alsoWhileHeld: true,
  reconcile: async (context) => ({
    ...(await reconcileRotation(context)),
    ...(await reconcileCertified(context)),
  }),
};

function tlsValid(facts: Facts): Finding {
  const { observed, cluster, now } = facts;
  const { tls: found } = observed;
  if (!found)
    return {
      ...bad("TLSValid", "SecretMissing", "The TLS certificates have not been issued yet."),
      status: "Unknown",
    };
  const left = found.notAfter.getTime() - now.getTime();
  const until = found.notAfter.toISOString();
  if (left <= 0)
    return bad("TLSValid", "Expired", `One of the cluster's TLS certificates expired at ${until}.`);
  const { renewBefore } = cluster.spec.tls;
  if (left < Math.min(EXPIRING_MS, parseDurationMs(renewBefore) / 4))
    return bad(
      "TLSValid",
      "Expiring",
      `One of the cluster's TLS certificates expires at ${until} and has not been renewed.`,
    );
  return (
    shownBy(facts, until) ??
    good(
      "TLSValid",
      `The certificates are valid until ${until} and are renewed ${renewBefore} before they expire.`,
    )
  );
}

const notGoodFor = (host: string, cluster: string): string =>
  `The certificate is not valid for ${host}, the host in Secret ${names.appSecret(cluster)}, so clients that verify the host name cannot connect. Add that name to the certificate, or connect with a name that it covers.`;

function shownBy({ observed: { certified }, cluster }: Facts, until: string): Finding | undefined {
  if (certified === undefined) return undefined;
  if ("problem" in certified)
    return bad(
      "TLSValid",
      certified.isOfIssuer ? "IssuerFailed" : "SecretInvalid",
      `${certified.problem} The previous certificate stays in use and is valid until ${until}.`,
    );
  const { waitsFor, lacks } = certified;
  const said = [
    ...(waitsFor === undefined ? [] : [`The certificate change is waiting for ${waitsFor}.`]),
    ...(lacks === undefined ? [] : [notGoodFor(lacks, cluster.metadata.name)]),
  ];
  return said.length === 0
    ? undefined
    : good("TLSValid", [`The certificates are valid until ${until}.`, ...said].join(" "));
}
