/**
 * The topology and proxy variants compared in the sandbox. One cluster switches between the raft and async
 * variants, and a second cluster runs the Group Replication variants.
 */
import { names } from "../api/kinds/names";
import { kubectl } from "../sandbox/kube";
import { applyCluster } from "../testkit/cluster/create";
import { awaitHealthy, readCluster, type ClusterRef } from "../testkit/cluster/read";
import { step } from "../testkit/command/terminal";
import { loadHaproxy, loadRouter } from "../testkit/proxy/image";
import { waitFor } from "../testkit/waits";
import { TrialClients } from "./trials/clients";
import { Porpoise } from "./trials/porpoise";

const GROUP: ClusterRef = { namespace: "bench-porpoise-group", name: "shop" };
const LIMIT = { deadlineMs: 240_000, everyMs: 500 };

const SPECS = {
  raft: { topology: "raft" },
  "raft through HAProxy": { topology: "raft", proxy: { type: "haproxy" } },
  "raft through MySQL Router": { topology: "raft", proxy: { type: "router" } },
  async: { topology: "async" },
  group: { topology: "group", group: null },
  "group, three writers": { topology: "group", group: { multiPrimary: true, writers: "all" } },
} as const;

export type Form = keyof typeof SPECS;
export const FORMS = Object.keys(SPECS) as Form[];

/** A cluster and the clients that connect through one of its Services. */
export interface Door {
  readonly subject: Porpoise;
  readonly clients: TrialClients;
}

const doorOf = (subject: Porpoise): Door => ({ subject, clients: new TrialClients(subject.target) });

export class Forms {
  private proxied: Door | undefined;

  private constructor(
    private readonly direct: Door,
    private readonly group: Door,
  ) {}

  static async start(): Promise<Forms> {
    await step("loading the proxy images", () => loadHaproxy().then(loadRouter));
    await applyCluster(GROUP, { topology: "group" });
    const start = () => Promise.all([Porpoise.start(), Porpoise.of(GROUP)]);
    const [direct, group] = await step("waiting for both clusters to reach quorum", start);
    return new Forms(doorOf(direct), doorOf(group));
  }

  /**
   * Resolves when the variant is in effect. Proxies stay deployed but idle while other variants are measured.
   */
  async become(form: Form): Promise<Door> {
    const spec = SPECS[form];
    const door = spec.topology === "group" ? this.group : this.direct;
    const { ref } = door.subject;
    const words = ["-n", ref.namespace, "patch", "mysqlcluster", ref.name, "--type=merge"];
    await kubectl([...words, "-p", JSON.stringify({ spec })]);
    await awaitHealthy(ref, LIMIT);
    await awaitCommits(ref, spec.topology === "async" ? "LossyAsync" : "AsExpected");
    if (!("proxy" in spec)) return door;
    await awaitProxies(ref);
    return (this.proxied ??= doorOf(await door.subject.by(names.proxy(ref.name))));
  }

  async remove(): Promise<void> {
    const { direct, group, proxied } = this;
    await Promise.all([direct, group, proxied].map(async (door) => door?.clients.end()));
    proxied?.subject.close();
    await Promise.all([direct.subject.remove(), group.subject.remove()]);
  }
}

/** The reason of the FaultTolerant condition shows whether commits wait for replicas. */
const awaitCommits = (ref: ClusterRef, wanted: string): Promise<void> =>
  waitFor(`the FaultTolerant condition to have reason ${wanted}`, LIMIT, async () => {
    const { conditions } = (await readCluster(ref))?.status ?? {};
    const reason = conditions?.find(({ type }) => type === "FaultTolerant")?.reason;
    return reason === wanted ? { value: undefined } : String(reason);
  });

/** Waits until the previous proxy pods have exited, because they would disconnect clients during a trial. */
async function awaitProxies({ namespace, name }: ClusterRef): Promise<void> {
  const proxies = `deployment/${names.proxy(name)}`;
  await kubectl(["-n", namespace, "rollout", "status", proxies, "--timeout=200s"], { timeoutMs: 210_000 });
  await waitFor("exactly two proxy pods", LIMIT, async () => {
    const pods = await kubectl(["-n", namespace, "get", "pods", "-o", "name"]);
    const found = pods.split("\n").filter((pod) => pod.startsWith(`pod/${names.proxy(name)}-`));
    return found.length === 2 ? { value: undefined } : found.join(", ");
  });
}
