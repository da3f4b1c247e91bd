/**
 * Allows only one disruption per reconcile, such as deleting a pod or volume, a switchover or an agent
 * update. A disruption makes the observations stale. Two reconcilers acting on the same observations could
 * each rely on the member that the other removes, leaving one voter of three.
 *
 * The clients therefore reject a second disruption, whichever reconciler requests it. A reconciler can check
 * `inProgress` first in order to report a wait instead of failing, but safety does not depend on that.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { AgentClient } from "../../../lib/agentClient/client";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import { isDefinitiveApiRejection } from "../../../lib/kube/errors";
import { overrideMethods, overrideKubeMethods } from "../../../lib/kube/wrap";
import type { KubeClient } from "../../../lib/kube/port";

/** The rejected disruption was not performed. */
export class SecondDisruptionError extends Error {
  constructor(
    readonly attempted: string,
    readonly inProgress: string,
  ) {
    super(
      `${attempted} is deferred to the next reconcile, because this one has already started ${inProgress}`,
    );
    this.name = "SecondDisruptionError";
  }
}

/** Each reconcile has its own guard. */
export class DisruptionGuard {
  private firstDisruption: string | undefined;
  /** The primary has accepted a switchover request. */
  isSwitchingOver = false;

  /** `isInstance` identifies the cluster's members. Deleting other pods and volumes is not a disruption. */
  constructor(readonly isInstance: (name: string) => boolean = () => true) {}

  /** The disruption that this reconcile has started, if any, as a noun phrase. */
  get inProgress(): string | undefined {
    return this.firstDisruption;
  }

  /**
   * Records the disruption before the call, and keeps it after a failure, because the request may have taken
   * effect. A definite rejection by the API server clears it, so that a permanently forbidden deletion does
   * not block all other work. Throws a SecondDisruptionError if another disruption has started.
   */
  async runDisruption<T>(disruption: string, call: () => Promise<T>): Promise<T> {
    if (this.firstDisruption !== undefined && this.firstDisruption !== disruption)
      throw new SecondDisruptionError(disruption, this.firstDisruption);
    const isFirst = this.firstDisruption === undefined;
    this.firstDisruption = disruption;
    try {
      return await call();
    } catch (error) {
      if (isFirst && isDefinitiveApiRejection(error)) this.firstDisruption = undefined;
      throw error;
    }
  }
}

/** Returns a `waitsFor` phrase if this reconcile has already started a disruption. */
export function describeDisruptionWait({
  inProgress,
}: Pick<DisruptionGuard, "inProgress">): string | undefined {
  return inProgress && `${inProgress} to complete`;
}

/** Derives the instance name from an object's name. */
const INSTANCE_NAME_BY_KIND: Readonly<Record<string, (name: string) => string>> = {
  StatefulSet: (name) => name,
  Pod: (name) => name.replace(/-0$/, ""),
  PersistentVolumeClaim: (name) => name.replace(/^data-(.*)-0$/, "$1"),
};

/** Wraps the clients so that they allow only one disruption. */
export function withDisruptionGuard(
  { kube, agents }: { readonly kube: KubeClient; readonly agents: AgentClient },
  guard: DisruptionGuard,
): { readonly kube: KubeClient; readonly agents: AgentClient } {
  return { kube: guardKubeClient(kube, guard), agents: guardAgentClient(agents, guard) };
}

function guardKubeClient(kube: KubeClient, guard: DisruptionGuard): KubeClient {
  return overrideKubeMethods(kube, {
    patch: async <T extends KubeObject>(ref: KubeObjectRef, change: object) => {
      const disruption = classifyPatch(ref, change);
      const call = () => kube.patch<T>(ref, change);
      return disruption === undefined ? call() : guard.runDisruption(disruption, call);
    },
    deleteAndOrphan: (ref, uid) =>
      guard.runDisruption(`the recreation of ${ref.kind} ${ref.name}`, () => kube.deleteAndOrphan(ref, uid)),
    delete: async (ref, uid, options) => {
      const instance = INSTANCE_NAME_BY_KIND[ref.kind]?.(ref.name);
      const call = () => kube.delete(ref, uid, options);
      const isHarmless = instance === undefined || !guard.isInstance(instance);
      return isHarmless ? call() : guard.runDisruption(describeRemoval(instance), call);
    },
  });
}

interface DisruptiveFields {
  readonly replicas?: number;
  readonly stopped?: boolean;
  readonly config?: object;
  readonly version?: string | null;
  readonly readReplicas?: readonly object[];
}

const describeRemoval = (instance: string): string => `the removal of ${instance}`;

type Patch = Partial<KubeObject> & { readonly spec?: DisruptiveFields };

function classifyPatch({ kind, name }: KubeObjectRef, change: object): string | undefined {
  if (kind === "StatefulSet") return classifyStatefulSetPatch(name, change);
  return kind === "MySQLCluster" ? classifyClusterPatch(change) : undefined;
}

/** The pods of a stopping cluster shut down together, which counts as one disruption. */
function classifyStatefulSetPatch(name: string, { metadata, spec }: Patch): string | undefined {
  if (typeof metadata?.annotations?.[ANNOTATION.populateFrom] === "string") return describeRemoval(name);
  return spec?.replicas === 0 ? "the shutdown of pods" : undefined;
}

function classifyClusterPatch({ metadata, spec }: Patch): string | undefined {
  const { stopped, config, version, readReplicas } = spec ?? {};
  // This reconcile still has the previous size, and could remove instances because of it.
  if (readReplicas !== undefined) return "the change of a pool's size";
  if (stopped !== undefined) return "the change of spec.stopped";
  if (version !== undefined) return "the change of spec.version";
  if (metadata?.annotations?.[ANNOTATION.fenced] !== undefined) return "the fencing change";
  return config === undefined ? undefined : "the change of spec.config";
}

function guardAgentClient(agents: AgentClient, guard: DisruptionGuard): AgentClient {
  return overrideMethods(agents, {
    transfer: (address, credentials, request) =>
      guard.runDisruption(`the switchover from ${parseInstanceName(address.host)}`, async () => {
        const response = await agents.transfer(address, credentials, request);
        guard.isSwitchingOver ||= response.accepted;
        return response;
      }),
    restore: (address, credentials, request) =>
      request.step === "discard"
        ? agents.restore(address, credentials, request)
        : guard.runDisruption(`the data swap on ${parseInstanceName(address.host)}`, () =>
            agents.restore(address, credentials, request),
          ),
    recover: (address, credentials, token) =>
      guard.runDisruption(`the quorum recovery on ${parseInstanceName(address.host)}`, () =>
        agents.recover(address, credentials, token),
      ),
    rebuild: (address, credentials, request) =>
      guard.runDisruption(`the rebuild of ${parseInstanceName(address.host)}`, () =>
        agents.rebuild(address, credentials, request),
      ),
    upgradeAgent: (address, credentials, bundle) =>
      guard.runDisruption(`the agent update on ${parseInstanceName(address.host)}`, () =>
        agents.upgradeAgent(address, credentials, bundle),
      ),
  });
}

const parseInstanceName = (host: string): string => (host.split(".")[0] ?? "").replace(/-0$/, "");
