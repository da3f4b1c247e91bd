/** Runs the account controller step by step for the clusters east/shop and west/shop, against a fake API. */
import { ANNOTATION, CLEANUP_FINALIZER, LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { deriveLoginKey } from "../../../api/mysql/linkAccount";
import {
  AccountController,
  type AccountControllerDependencies,
} from "../../../capabilities/accounts/users/accountController";
import type { AccountResource } from "../../../capabilities/accounts/users/resources";
import { decodeSecretValue } from "../../../capabilities/core/cluster/secrets/secrets";
import type { Secret } from "../../../lib/kube/objects";
import { SAMPLE_PRIMARY_AGENT } from "./accountsHarness";
import { buildSampleCluster, FakeKube, SAMPLE_CONTROLLER_SETTINGS } from "./fakes";

export const ACCOUNT_SITES = ["east", "west"] as const;
export type AccountSite = (typeof ACCOUNT_SITES)[number];
export type SiteAgents = AccountControllerDependencies["agents"];

const getPeer = (site: AccountSite): AccountSite => (site === "east" ? "west" : "east");

export class SiteAccountsHarness {
  readonly kube = new FakeKube(() => this.now.getTime());
  writableSite: AccountSite = "east";
  now = new Date("2026-11-21T12:00:00Z");
  readonly validators: AccountControllerDependencies["validators"] = { user: () => [], database: () => [] };
  private controller!: AccountController;

  /** With `isRemote`, each site knows the other only through a link Secret. */
  constructor(
    private readonly sites: Readonly<Record<AccountSite, { agents: SiteAgents; clusterId: string }>>,
    private readonly isRemote: boolean,
  ) {
    for (const site of ACCOUNT_SITES) this.applyCluster(site);
    if (isRemote) {
      this.putSecret("west/link", { password: "east-replication" });
      this.putSecret("east/link", { "login-key": deriveLoginKey("west-replication") ?? "" });
    }
    this.restartController();
  }

  restartController(): void {
    const route = ({ ip }: { readonly ip: string }) => this.sites[ip as AccountSite].agents;
    this.controller = new AccountController({
      kube: this.kube,
      agents: {
        accounts: (...call) => route(call[0]).accounts(...call),
        putAccounts: (...call) => route(call[0]).putAccounts(...call),
        putPasswords: (...call) => route(call[0]).putPasswords(...call),
        inspectAccounts: (...call) => route(call[0]).inspectAccounts(...call),
      },
      settings: SAMPLE_CONTROLLER_SETTINGS,
      validators: this.validators,
      now: () => this.now,
      readCluster: async (namespace) => this.kube.find<MySQLCluster>(`MySQLCluster ${namespace}/shop`),
    });
    void this.controller.stop(); // Tests trigger each reconcile explicitly.
  }

  applyCluster(site: AccountSite, spec: MySQLClusterSpec = {}): void {
    const pairing = this.isRemote
      ? { replicaOf: { clusterId: this.sites[getPeer(site)].clusterId, secretName: "link" } }
      : { trustedNamespaces: [getPeer(site)] };
    const annotations = { [ANNOTATION.initialised]: "true" };
    this.kube.put(buildSampleCluster({ ...pairing, ...spec }, { namespace: site, annotations }));
  }

  /** `key` has the form "MySQLUser east/api". */
  apply(key: string, spec: object = {}): void {
    const [kind = "", namespace, name = ""] = key.split(/[ /]/);
    const metadata = {
      name,
      namespace,
      uid: key,
      creationTimestamp: this.now.toISOString(),
      finalizers: [CLEANUP_FINALIZER],
    };
    this.kube.put({ apiVersion: "porpoise.dev/v1", kind, metadata, spec: { cluster: "shop", ...spec } });
  }

  delete(key: string): void {
    this.kube.remove(this.find(key)!);
  }

  putSecret(qualifiedName: string, values: Readonly<Record<string, string>>, user?: string): void {
    const [namespace, name = ""] = qualifiedName.split("/");
    const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]));
    const labels: Record<string, string> = user === undefined ? {} : { [LABEL.user]: user };
    this.kube.put({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace, labels }, data });
  }

  /** Returns "" if the Secret or the key does not exist. */
  readSecret(qualifiedName: string, key = "password"): string {
    return decodeSecretValue(this.kube.find<Secret>(`Secret ${qualifiedName}`), key);
  }

  find(key: string): AccountResource | undefined {
    return this.kube.find<AccountResource>(key);
  }

  /** Returns the reason and message of the Ready condition. */
  describeStatus(key: string): string {
    const ready = this.find(key)?.status?.conditions?.find(({ type }) => type === "Ready");
    return `${ready?.reason}: ${ready?.message}`;
  }

  advanceHours(hours: number): void {
    this.now = new Date(this.now.getTime() + hours * 3_600_000);
  }

  async reconcile(site: AccountSite): Promise<void> {
    for (const one of ACCOUNT_SITES) this.reportRole(one);
    for (const kind of ["MySQLUser", "MySQLDatabase", "Secret"])
      this.kube.all(kind).forEach((one) => this.controller.onChanged(one));
    await this.controller.sweep();
    await this.controller.reconcile(`${site}/shop`);
  }

  /** Does what the cluster's reconcile would do. */
  private reportRole(site: AccountSite): void {
    const peer = this.isRemote ? `${this.sites[getPeer(site)].clusterId}@db:3306` : `${getPeer(site)}/shop`;
    const source = site === this.writableSite ? undefined : peer;
    const address = { ip: site, host: `shop-0-0.shop-instances.${site}.svc` };
    this.controller.clusterRegistry.update(`${site}/shop`, {
      leader: { ...SAMPLE_PRIMARY_AGENT, address, clusterId: this.sites[site].clusterId },
      members: [address],
      caBundle: "CA",
      host: `shop.${site}.svc`,
      port: 3306,
      source,
      peerCluster: source,
      loginKey: deriveLoginKey(`${site}-replication`),
    });
  }
}
