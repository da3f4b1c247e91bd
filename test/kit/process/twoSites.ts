/** Two replicating clusters with real agents, mysqld processes and links. The test acts as the controller. */
import { parseSiteResponse } from "../../../lib/agentClient/parseResponses";
import type { SourceClusterIntent, WriterRoleRequest, SiteReplicationStatus } from "../../../api/wire/site";
import type { SitePrimaryClient } from "../../../capabilities/core/lookups/siteClients";
import { switchOverSites } from "../../../capabilities/failover/sites/siteSwitchover";
import type { LoopbackCluster, LoopbackClusterOptions, LoopbackInstance } from "./cluster";
import { startLinkBetweenClusters } from "./siteLink";
import { waitUntil } from "../waits";
import { createWriterTable } from "../clients/loopbackWriters";
import { initialiseCluster, openPrimaryService, startRelaxedCluster } from "../loopback/steps";

export type TestSiteName = "a" | "b";
export const getOtherSite = (site: TestSiteName): TestSiteName => (site === "a" ? "b" : "a");

export const SITE_CLUSTER_IDS = {
  a: "aaaaaaaa-0000-4000-8000-000000000001",
  b: "bbbbbbbb-0000-4000-8000-000000000002",
};
export const SITE_WAIT_TIMEOUT_MS = 120_000;

export class TwoSiteHarness {
  readonly clusters = {} as Record<TestSiteName, LoopbackCluster>;
  private readonly links = new Map<TestSiteName, () => Promise<void>>();

  /** The sites use the loopback subnets `subnet` and `subnet + 1`. */
  constructor(private readonly subnet: number) {}

  /** Starts site b as a standby of site a, which has the writers' table. */
  async start(
    members: Readonly<Record<TestSiteName, number>>,
    options: LoopbackClusterOptions = {},
    standbyOptions: LoopbackClusterOptions = {},
  ): Promise<void> {
    const { clusters, subnet } = this;
    clusters.a = await startRelaxedCluster({
      ...options,
      members: members.a,
      subnet,
      clusterId: SITE_CLUSTER_IDS.a,
    });
    const site = { ...this.getSourceSettings("b"), begins: true };
    clusters.b = await startRelaxedCluster({
      ...options,
      ...standbyOptions,
      members: members.b,
      subnet: subnet + 1,
      clusterId: SITE_CLUSTER_IDS.b,
      site,
    });
    for (const cluster of Object.values(clusters)) await initialiseCluster(cluster, SITE_WAIT_TIMEOUT_MS);
    await createWriterTable(clusters.a);
    await this.link("b");
    await this.link("a");
  }

  async close(): Promise<void> {
    for (const site of [...this.links.keys()]) await this.stopLink(site);
    for (const cluster of Object.values(this.clusters)) await cluster.close();
  }

  getSourceSettings(site: TestSiteName): Required<Pick<SourceClusterIntent, "clusterId" | "host" | "port">> {
    return {
      clusterId: SITE_CLUSTER_IDS[getOtherSite(site)],
      host: "127.0.0.1",
      port: 29_500 + this.subnet + Number(site === "b"),
    };
  }

  /** Starts the link through which this site replicates from the other. */
  async link(site: TestSiteName): Promise<void> {
    const [sourceCluster, replicaCluster] = [this.clusters[getOtherSite(site)], this.clusters[site]];
    const primaryService = await openPrimaryService(sourceCluster);
    const { port } = this.getSourceSettings(site);
    const announcement = { name: `${site}/shop`, clusterIds: [SITE_CLUSTER_IDS[site]], series: "8.4" };
    const job = startLinkBetweenClusters({
      sourceCluster,
      primaryService,
      replicaCluster,
      port,
      announcement,
    });
    this.links.set(site, async () => {
      primaryService.close();
      job.child.kill("SIGKILL");
      await job.exit;
    });
  }

  async stopLink(site: TestSiteName): Promise<void> {
    await this.links.get(site)?.();
    this.links.delete(site);
  }

  leader(site: TestSiteName): Promise<LoopbackInstance> {
    return this.clusters[site].waitForPrimary({ limitMs: SITE_WAIT_TIMEOUT_MS, ready: 1 });
  }

  createSiteClient(site: TestSiteName): SitePrimaryClient {
    return {
      order: async (request: WriterRoleRequest) => {
        const { status, body } = await (
          await this.leader(site)
        ).requestAgent("POST", "/v1/site", request, 20_000);
        if (status !== 200) throw new Error(body);
        return parseSiteResponse(body);
      },
    };
  }

  /** Polls the site's status until `predicate` is true and returns it. Runs `step` before each poll. */
  async waitForStatus(
    site: TestSiteName,
    predicate: (status: SiteReplicationStatus) => boolean,
    step?: () => Promise<unknown>,
  ): Promise<SiteReplicationStatus> {
    let status: SiteReplicationStatus | undefined;
    const poll = async (): Promise<boolean> => {
      const did = await step?.();
      status = (await (await this.leader(site)).status()).site;
      if (status === undefined || !predicate(status)) throw new Error(JSON.stringify({ status, did }));
      return true;
    };
    await waitUntil(`${site}: ${String(predicate)}`, poll, SITE_WAIT_TIMEOUT_MS);
    return status as SiteReplicationStatus;
  }

  waitUntilCaughtUp(site: TestSiteName): Promise<SiteReplicationStatus> {
    return this.waitForStatus(site, ({ isCurrent }) => isCurrent === true);
  }

  /** Retries the switchover as the controller does, because the standby may lag briefly on a busy machine. */
  async switchOverTo(site: TestSiteName): Promise<void> {
    const from = getOtherSite(site);
    await this.clusters[from].putIntent({ site: this.getSourceSettings(from) });
    const step = () =>
      switchOverSites(this.createSiteClient(from), {
        leader: this.createSiteClient(site),
        clusterId: SITE_CLUSTER_IDS[site],
      });
    await this.waitForStatus(site, ({ phase }) => phase === "writes", step);
  }
}
