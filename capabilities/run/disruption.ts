/**
 * One disruption a run. A run looks at its cluster first, then acts; once it has taken something away (an
 * instance or its volume, leadership, an agent that is replaced), what it saw is old. Two features that
 * decide by the same look would each count on the one that the other takes: of three voters one would be
 * left. So the ports of a run carry out one disruption and refuse every other, whichever feature asks; the
 * next run looks anew. A feature that asks `taken` first says so in the status instead of failing; the safety
 * does not rest on its manners.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import type { Agents } from "../../agentClient/agents";
import type { KubeObject, Ref } from "../../kube/objects";
import { isUndone } from "../../kube/errors";
import { withMethods, wrapKube } from "../../kube/wrap";
import type { Kube } from "../../kube/port";

/** A second one in the same run; nothing was done. */
export class SecondDisruption extends Error {
  constructor(
    readonly what: string,
    readonly taken: string,
  ) {
    super(`${what} waits for the next run: ${taken} was begun in this one`);
    this.name = "SecondDisruption";
  }
}

/** Of one run. */
export class DisruptionGuard {
  private first: string | undefined;
  /** A leader has agreed to hand over. */
  isHandingOver = false;

  /**
   * @param isInstance whether a name is that of one of the cluster's instances: a feature's own pods and
   * volumes come and go freely
   */
  constructor(readonly isInstance: (name: string) => boolean = () => true) {}

  /** What this run has taken away, as a noun; undefined = nothing yet: what was observed holds. */
  get taken(): string | undefined {
    return this.first;
  }

  /**
   * Before the call, and for good: of one that fails nobody knows whether it arrived. But one that the API
   * server refused was not carried out: a removal that a policy forbids for ever must not hold up all others
   * for ever.
   * @throws SecondDisruption; what the call throws
   */
  async during<T>(what: string, call: () => Promise<T>): Promise<T> {
    if (this.first !== undefined && this.first !== what) throw new SecondDisruption(what, this.first);
    const isFirst = this.first === undefined;
    this.first = what;
    try {
      return await call();
    } catch (error) {
      if (isFirst && isUndone(error)) this.first = undefined;
      throw error;
    }
  }
}

/**
 * Why nothing else is taken away in this run, as the end of a sentence "waits for"; undefined = it may be.
 */
export function afterDisruption({ taken }: Pick<DisruptionGuard, "taken">): string | undefined {
  return taken && `its turn, after ${taken}`;
}

/** Which instance an object of such a kind and name would be part of. */
const INSTANCE: Readonly<Record<string, (name: string) => string>> = {
  StatefulSet: (name) => name,
  Pod: (name) => name.replace(/-0$/, ""),
  PersistentVolumeClaim: (name) => name.replace(/^data-(.*)-0$/, "$1"),
};

/** The same ports, which take one thing away and no more. */
export function guardedPorts(
  { kube, agents }: { readonly kube: Kube; readonly agents: Agents },
  guard: DisruptionGuard,
): { readonly kube: Kube; readonly agents: Agents } {
  return { kube: guardedKube(kube, guard), agents: guardedAgents(agents, guard) };
}

function guardedKube(kube: Kube, guard: DisruptionGuard): Kube {
  return wrapKube(kube, {
    patch: async <T extends KubeObject>(ref: Ref, change: object) => {
      const what = disruptionBy(ref, change);
      const call = () => kube.patch<T>(ref, change);
      return what === undefined ? call() : guard.during(what, call);
    },
    release: (ref, uid) => guard.during(`the new ${ref.kind} of ${ref.name}`, () => kube.release(ref, uid)),
    delete: async (ref, uid) => {
      const instance = INSTANCE[ref.kind]?.(ref.name);
      const call = () => kube.delete(ref, uid);
      const isFree = instance === undefined || !guard.isInstance(instance);
      return isFree ? call() : guard.during(removalOf(instance), call);
    },
  });
}

interface Changed {
  readonly replicas?: number;
  readonly stopped?: boolean;
  readonly config?: object;
  readonly version?: string | null;
  readonly readReplicas?: readonly object[];
}

const removalOf = (instance: string): string => `the removal of ${instance}`;

type Patch = Partial<KubeObject> & { readonly spec?: Changed };

function disruptionBy({ kind, name }: Ref, change: object): string | undefined {
  if (kind === "StatefulSet") return byInstance(name, change);
  return kind === "MySQLCluster" ? byCluster(change) : undefined;
}

/** Those of a cluster that is to be stopped go together: that is one disruption. */
function byInstance(name: string, { metadata, spec }: Patch): string | undefined {
  if (typeof metadata?.annotations?.[ANNOTATION.fillFrom] === "string") return removalOf(name);
  return spec?.replicas === 0 ? "the end of pods" : undefined;
}

function byCluster({ metadata, spec }: Patch): string | undefined {
  const { stopped, config, version, readReplicas } = spec ?? {};
  // This run knows the former number, and could remove instances by it.
  if (readReplicas !== undefined) return "the change of a pool's size";
  if (stopped !== undefined) return "the change of spec.stopped";
  if (version !== undefined) return "the change of spec.version";
  if (metadata?.annotations?.[ANNOTATION.fenced] !== undefined) return "a change of who is fenced";
  return config === undefined ? undefined : "the change of spec.config";
}

function guardedAgents(agents: Agents, guard: DisruptionGuard): Agents {
  return withMethods(agents, {
    transfer: (address, credentials, wanted) =>
      guard.during(`the hand-over by ${instanceAt(address.host)}`, async () => {
        const answer = await agents.transfer(address, credentials, wanted);
        guard.isHandingOver ||= answer.accepted;
        return answer;
      }),
    restore: (address, credentials, wanted) =>
      wanted.step === "discard"
        ? agents.restore(address, credentials, wanted)
        : guard.during(`the exchange of the data of ${instanceAt(address.host)}`, () =>
            agents.restore(address, credentials, wanted),
          ),
    recover: (address, credentials, token) =>
      guard.during(`the new cluster of ${instanceAt(address.host)}`, () =>
        agents.recover(address, credentials, token),
      ),
    renew: (address, credentials, bundle) =>
      guard.during(`the new agent of ${instanceAt(address.host)}`, () =>
        agents.renew(address, credentials, bundle),
      ),
  });
}

const instanceAt = (host: string): string => (host.split(".")[0] ?? "").replace(/-0$/, "");
