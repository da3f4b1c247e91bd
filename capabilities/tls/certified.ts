/**
 * Rolls out the external certificate from `spec.tls.secretName` or `spec.tls.issuer` to the MySQL port. It is
 * copied to `<cluster>-tls`, so an invalid or deleted source Secret changes nothing. It is served only once
 * all members connect to each other on the admin port (api/wire/agent.ts, ADMIN_PORT).
 */
import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { ADMIN_PORT } from "../../api/wire/agent";
import { isCertified } from "../../api/plan/effectiveOptions";
import { ANNOTATION } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { certifiedHost, hostsOf } from "../cluster/applicationHost";
import { CLIENTS_KEY, isOthers } from "../cluster/authorities";
import type { ObservedInstance } from "../cluster/instance";
import { secretObject, valueOf } from "../cluster/secrets";
import type { Secret } from "../../kube/objects";
import { rfc3339 } from "../../kube/time";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { KEPT_MS, nextStep, type Shown, type Step } from "./changeover";
import { bundleOf, certificatesIn, judge, type Given } from "./given";
import { askIssuer, withdraw } from "./issued";

/** Takes one rollout step and returns any problem with the certificate, or what it is waiting for. */
export async function reconcileCertified(context: Context): Promise<Partial<Observed>> {
  const { cluster, secrets, name, observed, now } = context;
  if (!cluster.spec.tls.issuer) await withdraw(context);
  const [stored, own] = [secrets.get(names.tlsSecret(name)), secrets.get(names.caSecret(name))];
  // A Secret that was created or renewed in this reconcile becomes visible in the next one.
  if (!stored || !own || (observed.tls?.renewed ?? []).length > 0) return {};
  const authorities = certificatesIn(valueOf(own, "ca.crt"));
  const shown = shownIn(stored, authorities, now);
  if (!isCertified(cluster.spec)) return forget(context, stored, shown);
  const told = cluster.spec.tls.issuer && (await askIssuer(context));
  const given = await findGiven(context);
  if (!("chain" in given)) return { certified: told ?? given };
  const found = await approach(context, { stored, given, shown, authorities });
  const host = hostOf(context, given.certificate);
  const isGoodFor = new X509Certificate(given.certificate).checkHost(host) !== undefined;
  return { certified: told ?? { ...found, ...(!isGoodFor && { lacks: host }) } };
}

/** Returns the host that the app Secret will name once this certificate is served. */
const hostOf = ({ name, namespace, settings }: Context, certificate: string): string =>
  certifiedHost(hostsOf(name, namespace, settings), certificate);

interface CertificateFacts {
  readonly stored: Secret;
  readonly given: Given;
  readonly shown: Shown;
  /** The cluster's own CA certificates. */
  readonly authorities: readonly string[];
}

/** Takes the next step towards serving a valid certificate, and returns what the following step waits for. */
async function approach(
  context: Context,
  { stored, given, shown, authorities }: CertificateFacts,
): Promise<{ readonly waitsFor?: string }> {
  const { observed, now } = context;
  const next = { certificate: given.certificate, clients: [...new Set([...given.clients, ...authorities])] };
  const step = nextStep(shown, next, now.getTime());
  const obstacle = isOthers(stored) ? undefined : withoutEntrance(observed.instances);
  const isDue = "clients" in step && (step.do === "tell" || obstacle === undefined);
  if (isDue) await context.kube.apply(copyOf(context, { stored, given, step, authorities }));
  const waitsFor = obstacle ?? waitOf(step);
  return waitsFor === undefined ? {} : { waitsFor };
}

function shownIn(stored: Secret, authorities: readonly string[], now: Date): Shown {
  const { annotations = {} } = stored.metadata;
  const until = Date.parse(annotations[ANNOTATION.certificateEnds] ?? "");
  const told = certificatesIn(valueOf(stored, CLIENTS_KEY));
  return {
    certificate: valueOf(stored, "tls.crt"),
    clients: told.length > 0 ? told : authorities,
    changedMs: Date.parse(annotations[ANNOTATION.changed] ?? "") || 0,
    isGood: !(until <= now.getTime()),
  };
}

async function findGiven(context: Context): Promise<Given | NonNullable<Observed["certified"]>> {
  const { cluster, kube, name, namespace, now } = context;
  const { issuer, secretName = names.issued(name), sans } = cluster.spec.tls;
  const from = `Secret ${secretName}`;
  const secret = await kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name: secretName });
  if (!secret && issuer) return { waitsFor: `cert-manager to create ${from}` };
  if (!secret)
    return {
      problem: `${from} does not exist. Create it in namespace ${namespace} with the keys tls.crt and tls.key.`,
    };
  const [certificate, key, authority] = ["tls.crt", "tls.key", "ca.crt"].map((one) => valueOf(secret, one));
  const addTo = issuer && `ca.crt in the issuer's own Secret, and delete ${from}`;
  return judge(
    {
      from,
      certificate: certificate ?? "",
      key: key ?? "",
      authority: authority ?? "",
      ...(addTo && { addTo }),
    },
    { names: sans ?? [hostOf(context, certificate ?? "")], now, publicAuthorities: rootCertificates },
  );
}

/** Names the members whose replication would break if port 3306 served an external certificate. */
function withoutEntrance(instances: readonly ObservedInstance[] = []): string | undefined {
  const members = instances.filter(({ wanted, kind }) => wanted && kind !== "witness");
  if (members.length === 0) return "the first instance to be created";
  const lacking = members.filter(({ member }) => {
    const { members: port, source = ADMIN_PORT } = member?.ports ?? {};
    return port !== ADMIN_PORT || source !== ADMIN_PORT;
  });
  const who = lacking.map(({ name }) => name).join(", ");
  return who === "" ? undefined : `${who} to restart and use the admin port for replication`;
}

function waitOf(step: Step): string | undefined {
  if (step.do === "tell") return "clients to pick up the new CA certificate";
  return step.do === "wait"
    ? `clients to pick up the new CA certificate (until ${rfc3339(new Date(step.untilMs))})`
    : undefined;
}

interface Copied extends Omit<CertificateFacts, "shown"> {
  readonly step: Extract<Step, { readonly clients: readonly string[] }>;
}

/** Builds `<cluster>-tls` as it should be after the step. */
function copyOf(context: Context, { stored, given, step, authorities }: Copied): Secret {
  const { now, initialised, cluster } = context;
  const isNew = step.do === "show" || isOthers(stored);
  const former = step.do === "forget" ? [] : certificatesIn(valueOf(stored, "ca.crt"));
  const keepsFormer = step.do === "tell";
  const values = {
    "tls.crt": keepsFormer ? valueOf(stored, "tls.crt") : given.certificate,
    "tls.key": keepsFormer ? valueOf(stored, "tls.key") : given.key,
    "ca.crt": bundleOf([...authorities, ...given.chain, ...former]),
    [CLIENTS_KEY]: bundleOf(step.clients),
  };
  const ends = keepsFormer
    ? stored.metadata.annotations?.[ANNOTATION.certificateEnds]
    : rfc3339(given.notAfter);
  return secretObject(context, stored.metadata.name, values, {
    // Before the first primary exists, clients get all CAs from the start and need no waiting period.
    [ANNOTATION.changed]: rfc3339(initialised ? now : new Date(0)),
    ...(isNew && { [ANNOTATION.certificate]: cluster.spec.tls.secretName ?? names.issued(context.name) }),
    ...(isNew && ends !== undefined && { [ANNOTATION.certificateEnds]: ends }),
  });
}

/**
 * Removes the external CA from the clients' bundle a day after the cluster returns to its own certificate.
 */
async function forget(context: Context, stored: Secret, { changedMs }: Shown): Promise<Partial<Observed>> {
  const isDue = valueOf(stored, CLIENTS_KEY) !== "" && context.now.getTime() >= changedMs + KEPT_MS;
  if (!isDue) return {};
  const values = ["tls.crt", "tls.key", "ca.crt"].map((key) => [key, valueOf(stored, key)] as const);
  await context.kube.apply(secretObject(context, stored.metadata.name, Object.fromEntries(values)));
  return {};
}
