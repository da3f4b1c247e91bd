import { membersOf } from "../../../api/kinds/members";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { ACT } from "../acts/act";
import { confirm, YES } from "../acts/confirm";
import { follow } from "../acts/follow";
import { goesOn, good, said, type Progress } from "../acts/progress";
import { clusterNamed } from "../frame/clusters";
import { EXIT, Failure } from "../frame/failure";
import { verb, type Call } from "../frame/verb";
import type { Member } from "../frame/agent";
import { execute, planOf } from "../recover/agent";
import { bestOf, countMembersWithQuorum, page, proposal, waitedFor, type Answer } from "../recover/plans";

const SWITCHES = {
  ...YES,
  ...ACT,
  "dry-run": { ...ACT["dry-run"], help: "Print the recovery plan without changing anything." },
} as const;
type RecoverCall = Call<typeof SWITCHES>;

const EVERY_MS = 3_000;

export const recover = verb({
  name: "recover",
  help: "Recover a cluster from quorum loss",
  words: [{ name: "CLUSTER" }],
  switches: SWITCHES,
  description: [
    "Try to bring back one of the lost members first, because that loses no data. This command queries every member, selects the most up-to-date one, reports the possible data loss and asks for confirmation.",
    "It contacts the agents directly, so it requires permission to create pods/exec.",
  ],
  examples: `
# Show which member would become the primary and what could be lost
kubectl porpoise recover shop --dry-run
# Recover the cluster shop
kubectl porpoise recover shop`,
  async run(call) {
    const cluster = await clusterNamed(call, call.words[0]);
    const { name, namespace } = cluster.metadata;
    const members = membersOf(cluster)
      .filter(({ kind }) => kind === "voter")
      .map(({ name: instance }): Member => ({ cluster: name, namespace, instance }));
    const answers = await plansOf(call, members);
    call.output.lines([`Members of ${name}:`, ...page(answers)]);
    const best = bestOf(answers);
    if (!best)
      throw new Failure(
        countMembersWithQuorum(answers) > answers.length / 2
          ? `cluster ${name} has quorum and does not need recovery`
          : `cluster ${name} cannot be recovered from any member; see their responses above and docs/recover.md`,
      );
    call.output.lines(proposal(best));
    if (call.switches["dry-run"]) return EXIT.done;
    await confirm(call, name);
    const done = await execute(call, { cluster: name, namespace, instance: best.instance }, best.plan.token);
    if ("refused" in done) throw new Failure(`${best.instance} rejected the recovery: ${done.refused}`);
    if (call.switches["no-wait"]) return EXIT.done;
    const progressOf = (one: MySQLCluster): Progress => recoveredProgress(one, done.clusterId);
    const ended = await follow(call, cluster, { progressOf });
    if (ended) call.output.lines([ended.result]);
    return EXIT.done;
  },
});

async function plansOf(call: RecoverCall, members: readonly Member[]): Promise<readonly Answer[]> {
  const startedAt = call.world.nowMs();
  for (;;) {
    const answers = await Promise.all(members.map((member) => planOf(call, member)));
    const wait = waitedFor(answers);
    const waitedMs = call.world.nowMs() - startedAt;
    if (wait === undefined || waitedMs > wait.limitMs || call.world.signal.aborted) return answers;
    call.output.note(wait.reason);
    await call.world.pause(EVERY_MS);
  }
}

function recoveredProgress({ status }: MySQLCluster, clusterId: string): Progress {
  if (status?.clusterId !== clusterId)
    return goesOn("Waiting for the controller to adopt the new cluster ID");
  const isAvailable = status.conditions?.some((one) => one.type === "Available" && one.status === "True");
  return isAvailable
    ? good(`Recovered: ${status.primary} is the primary, and the other members are being cloned from it`)
    : goesOn(said(status, "Available") ?? "Waiting for a primary");
}
