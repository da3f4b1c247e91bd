/**
 * Renews the webhook certificate. It runs in the single controller and uses its own field manager, so that
 * neither an upgrade nor `kubectl apply` reverts its changes.
 */
import { isIP } from "node:net";
import type { Right } from "../../api/kinds/rights";
import type { Log } from "../../kube/log";
import type { KubeObject, Secret } from "../../kube/objects";
import { valueOf } from "../cluster/secrets";
import { issue, makeAuthority, type KeyPair } from "../cluster/certificates";
import { validFor } from "../cluster/certificateRenewal";
import { LEAF_DAYS, bundleOf, nextStep, type Step } from "./certificates";
import { endOf } from "./health";
import { MODULE, NAMESPACE, SERVICE_NAME, TLS_SECRET, WEBHOOK_KINDS } from "./names";
import type { Kube } from "../../kube/port";
import { errorText } from "../../api/kinds/errorText";

export const FIELD_MANAGER = "porpoise-certificates";
/** The time allowed for every API server to see a new caBundle, which normally takes under a second. */
const SETTLE_MS = 10_000;
const LOOK_MS = 60_000;
/** Used during an installation and after a failure. */
const RETRY_MS = 5_000;

export const RENEWAL_RIGHTS: readonly Right[] = [
  {
    apiVersion: "admissionregistration.k8s.io/v1",
    kinds: WEBHOOK_KINDS,
    names: [MODULE],
    verbs: ["get", "patch"],
    why: "updates the CA bundle when the webhook certificate is renewed",
  },
  {
    apiVersion: "v1",
    kinds: ["Secret"],
    names: [TLS_SECRET],
    verbs: ["get", "create", "patch"],
    why: "renews the webhook certificate",
  },
];

interface WebhookConfiguration extends KubeObject {
  readonly webhooks?: readonly {
    readonly name: string;
    readonly clientConfig: { readonly caBundle?: string; readonly url?: string };
  }[];
}

export interface Ports {
  /** Must apply as CERTIFICATE_FIELD_MANAGER. */
  readonly kube: Pick<Kube, "get" | "apply">;
  readonly log: Log;
  readonly now: () => Date;
  readonly pause: (ms: number) => Promise<void>;
  /** Receives the stored certificate's expiry, and each renewal. */
  readonly told: (event: { readonly ends?: Date; readonly renewed?: true }) => void;
}

export class WebhookCertificates {
  private stopped = false;
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly ports: Ports) {}

  /** Checks immediately, and then periodically. */
  start(): void {
    void this.look();
  }

  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
  }

  /** Performs the next step. Returns true if nothing was needed and both webhook configurations exist. */
  async check(): Promise<boolean> {
    const { kube, now, log, told } = this.ports;
    const [secret, ...found] = await Promise.all([
      kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace: NAMESPACE, name: TLS_SECRET }),
      ...WEBHOOK_KINDS.map((kind) =>
        kube.get<WebhookConfiguration>({ apiVersion: "admissionregistration.k8s.io/v1", kind, name: MODULE }),
      ),
    ]);
    const configurations = found.flatMap((one) => one ?? []);
    const hosts = hostsOf(configurations);
    const step = nextStep({
      stored: storedIn(secret),
      bundles: bundlesOf(configurations),
      hosts,
      now: now(),
    });
    told({ ends: endOf(valueOf(secret, "tls.crt")) });
    if (step.what === "renew") await this.renew(step, configurations, secret);
    if (step.what === "trust") {
      await this.trust(configurations, step.bundle);
      log.info({ certificates: count(step.bundle) }, "updated the webhook CA bundle");
    }
    return step.what === "nothing" && configurations.length === WEBHOOK_KINDS.length;
  }

  private async look(): Promise<void> {
    let isWell = false;
    try {
      isWell = await this.check();
    } catch (error) {
      this.ports.log.warn({ error: errorText(error) }, "failed to check or renew the webhook certificate");
    }
    if (!this.stopped) this.timer = setTimeout(() => void this.look(), isWell ? LOOK_MS : RETRY_MS);
  }

  private async renew(
    { why, trusted }: Extract<Step, { what: "renew" }>,
    configurations: readonly WebhookConfiguration[],
    secret: Secret | undefined,
  ): Promise<void> {
    const { kube, log, now, pause, told } = this.ports;
    const { leaf, authority } = await makePair(now(), hostsOf(configurations));
    await this.trust(configurations, bundleOf([authority, ...trusted]));
    // No wait is needed if no certificate is being served yet.
    if (secret && configurations.length > 0) await pause(SETTLE_MS);
    await kube.apply(secretOf(leaf, authority, secret?.type));
    const ends = endOf(leaf.certificate);
    told({ ends, renewed: true });
    log.info({ reason: why, until: ends?.toISOString() }, "issued a new webhook certificate");
  }

  private async trust(configurations: readonly WebhookConfiguration[], bundle: string): Promise<void> {
    const clientConfig = { caBundle: Buffer.from(bundle).toString("base64") };
    for (const { apiVersion, kind, webhooks = [] } of configurations) {
      const ours = webhooks.map(({ name }) => ({ name, clientConfig }));
      await this.ports.kube.apply<KubeObject>({
        apiVersion,
        kind,
        metadata: { name: MODULE },
        webhooks: ours,
      } as KubeObject);
    }
  }
}

/** Creates a leaf and a single-use CA, whose key is discarded. */
export async function makePair(
  now: Date,
  hosts: readonly string[] = [SERVICE_NAME],
): Promise<{ readonly leaf: KeyPair; readonly authority: string }> {
  const { notBefore, notAfter } = validFor(LEAF_DAYS, now);
  const authority = await makeAuthority(`porpoise webhooks ${now.toISOString()}`, notBefore, notAfter);
  const leaf = await issue(authority, {
    commonName: MODULE,
    dnsNames: hosts.filter((host) => isIP(host) === 0),
    ipAddresses: hosts.filter((host) => isIP(host) !== 0),
    usages: ["server"],
    notBefore,
    notAfter,
  });
  return { leaf, authority: authority.certificate };
}

function secretOf({ certificate, key }: KeyPair, authority: string, type = "kubernetes.io/tls"): KubeObject {
  const values = { "tls.crt": certificate, "tls.key": key, "ca.crt": authority };
  const data = Object.entries(values).map(([name, value]) => [name, Buffer.from(value).toString("base64")]);
  const metadata = { name: TLS_SECRET, namespace: NAMESPACE };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata,
    type,
    data: Object.fromEntries(data) as object,
  } as KubeObject;
}

/** Returns the Service's host name, and the hosts of any webhooks that use a URL instead. */
function hostsOf(configurations: readonly WebhookConfiguration[]): string[] {
  const urls = configurations.flatMap(({ webhooks = [] }) =>
    webhooks.flatMap(({ clientConfig: { url } }) => (url === undefined ? [] : [new URL(url).hostname])),
  );
  return [...new Set([SERVICE_NAME, ...urls])];
}

function storedIn(secret: Secret | undefined) {
  if (!secret) return undefined;
  return { certificate: valueOf(secret, "tls.crt"), authority: valueOf(secret, "ca.crt") };
}

function bundlesOf(configurations: readonly WebhookConfiguration[]): string[] {
  return configurations.flatMap(({ webhooks = [] }) =>
    webhooks.map(({ clientConfig }) => Buffer.from(clientConfig.caBundle ?? "", "base64").toString()),
  );
}

const count = (bundle: string): number => bundle.split("-----BEGIN").length - 1;
