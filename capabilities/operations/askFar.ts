/**
 * Planned promotion of a replica cluster whose source is in another Kubernetes cluster. This cluster's
 * primary requests a switchover, and the source's controller performs it (capabilities/sites/remoteSite.ts).
 * Neither spec changes.
 */
import { errorText } from "../../api/kinds/errorText";
import { WANTED_MS } from "../../api/wire/site";
import { ownLeader } from "../run/otherCluster";
import { beforeOf, cancelled, succeeded, type Procedure, type Situation } from "./decision";
import type { RecordStatus, StepNow } from "./record";

const step = (phase: StepNow["phase"]): readonly StepNow[] => [{ name: "ask for the writes", phase }];
const takesWrites = ({ members }: Situation): boolean => members.leader?.site?.phase === "writes";

export const isAskingFar = ({ before }: RecordStatus): boolean => before?.["far"] !== undefined;

export const askFar: Procedure<object, "ask" | "stop"> = {
  begin({ cluster, members }) {
    const { source = "the other cluster", state = "", message = state } = cluster.status?.replicaOf ?? {};
    const { phase, archive } = members.leader?.site ?? {};
    return state === "Following" && phase === "follows" && archive === undefined
      ? { steps: step("Pending"), before: { far: source } }
      : {
          waitsFor: `this cluster to replicate from the primary of ${source}: ${message.replace(/\.$/, "")}`,
        };
  },
  next(situation) {
    const [{ name, namespace }, source] = [situation.cluster.metadata, beforeOf(situation, "far")];
    if (takesWrites(situation))
      return {
        steps: step("Succeeded"),
        end: succeeded(
          `Promoted ${namespace}/${name}: it now accepts writes, and ${source} replicates from it.`,
        ),
      };
    const where =
      "On that cluster, spec.replicaOf must refer to this cluster, and status.replicaOf shows the progress";
    return { steps: step("Running"), effect: "ask", waitsFor: `${source} to switch over. ${where}` };
  },
  isWhole: () => true, // The request expires automatically.
  cancel: (situation) =>
    takesWrites(situation)
      ? askFar.next(situation)
      : {
          steps: step("Skipped"),
          effect: "stop",
          end: cancelled("Cancelled. The switchover request was withdrawn."),
        },
  giveUp: () => ({ effect: "stop" }),
  async act(context, { members: { leader } }, effect) {
    const own = leader && ownLeader(context, leader.name);
    try {
      await own?.order({ do: "want", forMs: effect === "ask" ? WANTED_MS : 0 });
      return undefined;
    } catch (error) {
      return effect === "ask"
        ? { steps: step("Running"), waitsFor: `the primary to accept the request: ${errorText(error)}` }
        : undefined;
    }
  },
};
