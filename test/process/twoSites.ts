/** Two replicating clusters with real agents, mysqld processes and links. The test acts as the controller. */
import { readSiteAnswer } from "../../agentClient/agentAnswers";
import type { FollowedSite, SiteRequest, SiteStatus } from "../../api/wire/site";
import type { SiteLeader } from "../../capabilities/run/otherCluster";
import { handOver } from "../../capabilities/sites/handOver";
import { Service } from "../../testkit/applications/service";
import { Cluster, PORTS, type Instance } from "../../testkit/process/cluster";
import { PATIENT } from "../../testkit/process/options";
import { startLink } from "../../testkit/process/siteLink";
import { waitUntil } from "../../testkit/waits";
import { prepareTable } from "./writers";

export type Site = "a" | "b";
export const otherOf = (site: Site): Site => (site === "a" ? "b" : "a");

export const IDS = { a: "aaaaaaaa-0000-4000-8000-000000000001", b: "bbbbbbbb-0000-4000-8000-000000000002" };
export const LIMIT_MS = 120_000;

export class TwoSites {
  readonly clusters = {} as Record<Site, Cluster>;
  private readonly links = new Map<Site, () => Promise<void>>();

  /** The sites use the loopback subnets `net` and `net + 1`. */
  constructor(private readonly net: number) {}

  /** Starts site b as a standby of site a, which has the writers' table. */
  async start(members: Readonly<Record<Site, number>>): Promise<void> {
    const { clusters, net } = this;
    const common = { template: true, ...PATIENT };
    clusters.a = await Cluster.start({ ...common, members: members.a, net, clusterId: IDS.a });
    const site = { ...this.followedBy("b"), begins: true };
    clusters.b = await Cluster.start({ ...common, members: members.b, net: net + 1, clusterId: IDS.b, site });
    for (const cluster of Object.values(clusters)) {
      await cluster.settled({ limitMs: LIMIT_MS });
      await cluster.putIntent({ initialised: true });
    }
    await prepareTable(clusters.a);
    await this.link("b");
    await this.link("a");
  }

  async close(): Promise<void> {
    for (const site of [...this.links.keys()]) await this.cut(site);
    for (const cluster of Object.values(this.clusters)) await cluster.close();
  }

  followedBy(site: Site): Required<Pick<FollowedSite, "clusterId" | "host" | "port">> {
    return {
      clusterId: IDS[otherOf(site)],
      host: "127.0.0.1",
      port: 29_500 + this.net + Number(site === "b"),
    };
  }

  /** Starts the link through which this site replicates from the other. */
  async link(site: Site): Promise<void> {
    const [from, to] = [this.clusters[otherOf(site)], this.clusters[site]];
    const primary = await Service.open(async () => {
      const endpoint = await from.endpoint();
      return endpoint && { host: endpoint.ip, port: PORTS.mysql };
    });
    const job = startLink({ from, primary, to, port: this.followedBy(site).port });
    this.links.set(site, async () => {
      primary.close();
      job.child.kill("SIGKILL");
      await job.ended;
    });
  }

  async cut(site: Site): Promise<void> {
    await this.links.get(site)?.();
    this.links.delete(site);
  }

  leader(site: Site): Promise<Instance> {
    return this.clusters[site].settled({ limitMs: LIMIT_MS, ready: 1 });
  }

  orders(site: Site): SiteLeader {
    return {
      order: async (request: SiteRequest) => {
        const { status, body } = await (await this.leader(site)).ask("POST", "/v1/site", request, 20_000);
        if (status !== 200) throw new Error(body);
        return readSiteAnswer(body);
      },
    };
  }

  /** Polls the site's status until `holds` is true and returns it. Runs `step` before each poll. */
  async until(
    site: Site,
    holds: (status: SiteStatus) => boolean,
    step?: () => Promise<unknown>,
  ): Promise<SiteStatus> {
    let status: SiteStatus | undefined;
    const look = async (): Promise<boolean> => {
      const did = await step?.();
      status = (await (await this.leader(site)).status()).site;
      if (status === undefined || !holds(status)) throw new Error(JSON.stringify({ status, did }));
      return true;
    };
    await waitUntil(`${site}: ${String(holds)}`, look, LIMIT_MS);
    return status as SiteStatus;
  }

  follows(site: Site): Promise<SiteStatus> {
    return this.until(site, ({ isCurrent }) => isCurrent === true);
  }

  /** Retries the switchover as the controller does, because the standby may lag briefly on a busy machine. */
  async moveTo(site: Site): Promise<void> {
    const from = otherOf(site);
    await this.clusters[from].putIntent({ site: this.followedBy(from) });
    const step = () => handOver(this.orders(from), { leader: this.orders(site), clusterId: IDS[site] });
    await this.until(site, ({ phase }) => phase === "writes", step);
  }
}
