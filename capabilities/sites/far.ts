/**
 * Coordinates with a site in another Kubernetes cluster, which has its own controller. Each controller
 * instructs only its own leader, based on what that leader reads from the other site's primary
 * (agent/site/far.ts).
 */
import { formatDeposition } from "../../api/kinds/deposed";
import { errorText } from "../../api/kinds/errorText";
import { ANNOTATION } from "../../api/kinds/labels";
import { WANTED_MS, type SiteStatus } from "../../api/wire/site";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { clusterRef, farLeader, ownLeader, type SiteLeader } from "../run/otherCluster";
import { absentIn, noteGivenUp } from "./bringBack";
import { handOver, whyNotOver } from "./handOver";

/** Runs after the members reconciler. */
export async function keepFar(context: Context): Promise<Partial<Observed>> {
  const { leader } = context.members;
  const own = leader && ownLeader(context, leader.name);
  if (!own || !leader.site) return {};
  const siteChange = await step(context, own, leader.site).catch((error: unknown) => `${errorText(error)}.`);
  return siteChange === undefined ? {} : { siteChange };
}

/** Returns a sentence that explains why the role change is blocked, if it is. */
async function step(context: Context, own: SiteLeader, site: SiteStatus): Promise<string | undefined> {
  const { cluster, kube, observed } = context;
  const { name: by = "" } = observed.site ?? {};
  const { phase, epoch, writer = "", far } = site;
  if (phase === "follows" && cluster.spec.replicaOf === undefined)
    await own.order({ do: "want", forMs: WANTED_MS });
  if (phase === "returns") {
    // The leader has discovered that this cluster was deposed. Any later leader must know that before it
    // opens.
    const annotations = { [ANNOTATION.deposed]: formatDeposition({ epoch, writer, by }) };
    await kube.patch(clusterRef(context), { metadata: { annotations } });
  }
  return phase === "writes" && cluster.spec.replicaOf ? asWriter(context, own, far) : undefined;
}

async function asWriter(
  context: Context,
  own: SiteLeader,
  far: SiteStatus["far"],
): Promise<string | undefined> {
  const { name: by = "", followed } = context.observed.site ?? {};
  if (far?.phase === "returns") return letReturn(context, own);
  if (far?.asks !== true) return undefined;
  const to = { leader: farLeader(own, { whileAsking: true }), clusterId: followed?.clusterId ?? "" };
  return whyNotOver(await handOver(own, to), by);
}

async function letReturn({ cluster, observed }: Context, own: SiteLeader): Promise<string | undefined> {
  const { toNote = [] } = await farLeader(own).order({ do: "await", gtids: "", forMs: 0 });
  const waitsFor = await noteGivenUp(toNote, { leader: own, absent: absentIn(cluster.status) });
  return waitsFor && `${observed.site?.name} is rejoining as a replica. Waiting for ${waitsFor}.`;
}
