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
      why: "asks for the certificate that `spec.tls.issuer` signs; without cert-manager it gives nothing",
    },
    {
      apiVersion: CERT_MANAGER,
      kinds: ["CertificateRequest"],
      verbs: ["get"],
      why: "reads what the issuer says of it",
    },
  ],
  podsDependOnIt: true,
  alsoWhileHeld: true,
  reconcile: reconcileTls,
  conditions: (facts) => [tlsValid(facts)],
  status: ({ observed, cluster }) => ({ tls: observed.tls?.shown ?? cluster.status?.tls }),
  events: ({ observed }) =>
    (observed.tls?.renewed ?? []).map((secret) => ({
      reason: "CertificateRenewed",
      message: `Made a new certificate in Secret ${secret}.`,
    })),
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
    return { ...bad("TLSValid", "SecretMissing", "The certificates are not made yet."), status: "Unknown" };
  const left = found.notAfter.getTime() - now.getTime();
  const until = found.notAfter.toISOString();
  if (left <= 0) return bad("TLSValid", "Expired", `A certificate ended ${until}.`);
  const { renewBefore } = cluster.spec.tls;
  if (left < Math.min(EXPIRING_MS, parseDurationMs(renewBefore) / 4))
    return bad("TLSValid", "Expiring", `A certificate ends ${until} and was not renewed.`);
  return shownBy(facts, until) ?? good("TLSValid", `Valid until ${until}, renewed ${renewBefore} before.`);
}

const notGoodFor = (host: string, cluster: string): string =>
  `It is not good for ${host}, the host in Secret ${names.appSecret(cluster)}: clients there that check names are refused. Ask for one with that name too, or let them connect by a name it has.`;

function shownBy({ observed: { certified }, cluster }: Facts, until: string): Finding | undefined {
  if (certified === undefined) return undefined;
  if ("problem" in certified)
    return bad(
      "TLSValid",
      certified.isOfIssuer ? "IssuerFailed" : "SecretInvalid",
      `${certified.problem} The certificate of before stays, until ${until}.`,
    );
  const { waitsFor, lacks } = certified;
  const said = [
    ...(waitsFor === undefined ? [] : [`The next certificate waits for ${waitsFor}.`]),
    ...(lacks === undefined ? [] : [notGoodFor(lacks, cluster.metadata.name)]),
  ];
  return said.length === 0 ? undefined : good("TLSValid", [`Valid until ${until}.`, ...said].join(" "));
}
