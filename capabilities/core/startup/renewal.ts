/**
 * Renews the webhook certificate. It runs in the single controller and uses its own field manager, so that
 * neither an upgrade nor `kubectl apply` reverts its changes.
 */
import { isIP } from "node:net";
import type { RbacPermission } from "../../../api/kinds/permissions";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { KubeObject, Secret } from "../../../lib/kube/objects";
import { decodeSecretValue } from "../cluster/secrets/secrets";
import {
  issueCertificate,
  createCertificateAuthority,
  type CertificateKeyPair,
} from "../cluster/secrets/certificates";
import { computeValidityFromDays } from "../cluster/secrets/certificateRenewal";
import {
  WEBHOOK_CERTIFICATE_DAYS,
  joinPemCertificates,
  decideWebhookCertificateStep,
  type WebhookCertificateStep,
} from "./certificates";
import { parseCertificateExpiry } from "./health";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  WEBHOOK_SERVICE_HOST,
  WEBHOOK_TLS_SECRET,
  WEBHOOK_KINDS,
} from "../../../api/kinds/installationNames";
import type { KubeClient } from "../../../lib/kube/port";
import { getErrorMessage } from "../../../utils/errorMessage";

export const CERTIFICATE_FIELD_MANAGER = "porpoise-certificates";
/** The time allowed for every API server to see a new caBundle, which normally takes under a second. */
const CA_PROPAGATION_MS = 10_000;
const CHECK_INTERVAL_MS = 60_000;
/** Used during an installation and after a failure. */
const RETRY_MS = 5_000;

export const WEBHOOK_RENEWAL_PERMISSIONS: readonly RbacPermission[] = [
  {
    apiVersion: "admissionregistration.k8s.io/v1",
    kinds: WEBHOOK_KINDS,
    names: [PEPR_MODULE_NAME],
    verbs: ["get", "patch"],
    reason: "updates the CA bundle when the webhook certificate is renewed",
  },
  {
    apiVersion: "v1",
    kinds: ["Secret"],
    names: [WEBHOOK_TLS_SECRET],
    verbs: ["get", "create", "patch"],
    reason: "renews the webhook certificate",
  },
];

interface WebhookConfiguration extends KubeObject {
  readonly webhooks?: readonly {
    readonly name: string;
    readonly clientConfig: { readonly caBundle?: string; readonly url?: string };
  }[];
}

export interface WebhookRenewalDependencies {
  /** Must apply as CERTIFICATE_FIELD_MANAGER. */
  readonly kube: Pick<KubeClient, "get" | "apply">;
  readonly log: ControllerLogger;
  readonly now: () => Date;
  readonly sleep: (ms: number) => Promise<void>;
  /** Receives the stored certificate's expiry, and each renewal. */
  readonly onCertificate: (event: { readonly expiresAt?: Date; readonly renewed?: true }) => void;
}

export class WebhookCertificateRenewer {
  private stopped = false;
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly dependencies: WebhookRenewalDependencies) {}

  /** Checks immediately, and then periodically. */
  start(): void {
    void this.checkAndReschedule();
  }

  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
  }

  /** Performs the next step. Returns true if nothing was needed and both webhook configurations exist. */
  async check(): Promise<boolean> {
    const { kube, now, log, onCertificate } = this.dependencies;
    const [secret, ...found] = await Promise.all([
      kube.get<Secret>({
        apiVersion: "v1",
        kind: "Secret",
        namespace: OPERATOR_NAMESPACE,
        name: WEBHOOK_TLS_SECRET,
      }),
      ...WEBHOOK_KINDS.map((kind) =>
        kube.get<WebhookConfiguration>({
          apiVersion: "admissionregistration.k8s.io/v1",
          kind,
          name: PEPR_MODULE_NAME,
        }),
      ),
    ]);
    const configurations = found.flatMap((one) => one ?? []);
    const hosts = listWebhookHosts(configurations);
    const step = decideWebhookCertificateStep({
      stored: readStoredCertificate(secret),
      caBundles: listCaBundles(configurations),
      hosts,
      now: now(),
    });
    onCertificate({ expiresAt: parseCertificateExpiry(decodeSecretValue(secret, "tls.crt")) });
    if (step.action === "renew") await this.renew(step, configurations, secret);
    if (step.action === "trust") {
      await this.applyCaBundle(configurations, step.caBundle);
      log.info({ certificates: countCertificates(step.caBundle) }, "updated the webhook CA bundle");
    }
    return step.action === "nothing" && configurations.length === WEBHOOK_KINDS.length;
  }

  private async checkAndReschedule(): Promise<void> {
    let isUpToDate = false;
    try {
      isUpToDate = await this.check();
    } catch (error) {
      this.dependencies.log.warn(
        { error: getErrorMessage(error) },
        "failed to check or renew the webhook certificate",
      );
    }
    const delayMs = isUpToDate ? CHECK_INTERVAL_MS : RETRY_MS;
    if (!this.stopped) this.timer = setTimeout(() => void this.checkAndReschedule(), delayMs);
  }

  private async renew(
    { reason, trustedCas }: Extract<WebhookCertificateStep, { action: "renew" }>,
    configurations: readonly WebhookConfiguration[],
    secret: Secret | undefined,
  ): Promise<void> {
    const { kube, log, now, sleep, onCertificate } = this.dependencies;
    const { leaf, authority } = await createWebhookCertificate(now(), listWebhookHosts(configurations));
    await this.applyCaBundle(configurations, joinPemCertificates([authority, ...trustedCas]));
    // No wait is needed if no certificate is being served yet.
    if (secret && configurations.length > 0) await sleep(CA_PROPAGATION_MS);
    await kube.apply(buildTlsSecret(leaf, authority, secret?.type));
    const expiresAt = parseCertificateExpiry(leaf.certificate);
    onCertificate({ expiresAt, renewed: true });
    log.info({ reason, until: expiresAt?.toISOString() }, "issued a new webhook certificate");
  }

  private async applyCaBundle(
    configurations: readonly WebhookConfiguration[],
    bundle: string,
  ): Promise<void> {
    const clientConfig = { caBundle: Buffer.from(bundle).toString("base64") };
    for (const { apiVersion, kind, webhooks = [] } of configurations) {
      const entries = webhooks.map(({ name }) => ({ name, clientConfig }));
      const configuration = { apiVersion, kind, metadata: { name: PEPR_MODULE_NAME }, webhooks: entries };
      await this.dependencies.kube.apply<KubeObject>(configuration);
    }
  }
}

/** Creates a leaf and a single-use CA, whose key is discarded. */
export async function createWebhookCertificate(
  now: Date,
  hosts: readonly string[] = [WEBHOOK_SERVICE_HOST],
): Promise<{ readonly leaf: CertificateKeyPair; readonly authority: string }> {
  const { notBefore, notAfter } = computeValidityFromDays(WEBHOOK_CERTIFICATE_DAYS, now);
  const name = `porpoise webhooks ${now.toISOString()}`;
  const authority = await createCertificateAuthority(name, notBefore, notAfter);
  const leaf = await issueCertificate(authority, {
    commonName: PEPR_MODULE_NAME,
    dnsNames: hosts.filter((host) => isIP(host) === 0),
    ipAddresses: hosts.filter((host) => isIP(host) !== 0),
    usages: ["server"],
    notBefore,
    notAfter,
  });
  return { leaf, authority: authority.certificate };
}

function buildTlsSecret(
  { certificate, key }: CertificateKeyPair,
  authority: string,
  type = "kubernetes.io/tls",
): KubeObject {
  const values = { "tls.crt": certificate, "tls.key": key, "ca.crt": authority };
  const data = Object.entries(values).map(([name, value]) => [name, Buffer.from(value).toString("base64")]);
  const metadata = { name: WEBHOOK_TLS_SECRET, namespace: OPERATOR_NAMESPACE };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata,
    type,
    data: Object.fromEntries(data) as object,
  } as KubeObject;
}

/** Returns the Service's host name, and the hosts of any webhooks that use a URL instead. */
function listWebhookHosts(configurations: readonly WebhookConfiguration[]): string[] {
  const urls = configurations.flatMap(({ webhooks = [] }) =>
    webhooks.flatMap(({ clientConfig: { url } }) => (url === undefined ? [] : [new URL(url).hostname])),
  );
  return [...new Set([WEBHOOK_SERVICE_HOST, ...urls])];
}

function readStoredCertificate(secret: Secret | undefined) {
  if (!secret) return undefined;
  return {
    certificate: decodeSecretValue(secret, "tls.crt"),
    authority: decodeSecretValue(secret, "ca.crt"),
  };
}

function listCaBundles(configurations: readonly WebhookConfiguration[]): string[] {
  return configurations.flatMap(({ webhooks = [] }) =>
    webhooks.map(({ clientConfig }) => Buffer.from(clientConfig.caBundle ?? "", "base64").toString()),
  );
}

const countCertificates = (bundle: string): number => bundle.split("-----BEGIN").length - 1;
