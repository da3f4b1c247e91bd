/** Records Kubernetes events about Porpoise resources, and logs each one. */
import { createHash } from "node:crypto";
import { type ClusterEvent, EVENT_TYPE_BY_REASON } from "../../api/kinds/events";
import { MANAGER_NAME } from "../../api/kinds/labels";
import type { PorpoiseResource } from "../../api/kinds/object";
import type { RbacPermission } from "../../api/kinds/permissions";
import type { ControllerLogger } from "./log";
import { toObjectRef, type KubeObject } from "./objects";
import { formatRfc3339 } from "./time";
import type { KubeClient } from "./port";
import { getErrorMessage } from "../../utils/errorMessage";

/** Kubernetes rejects longer messages. */
const MAX_MESSAGE_LENGTH = 1_024;

type InvolvedObject = Pick<PorpoiseResource, "apiVersion" | "kind" | "metadata">;

/**
 * The event's name is a hash of its content. A repeated event therefore increments the count of the same
 * object, even across restarts, until Kubernetes deletes it after an hour.
 */
export function buildEventObject(
  subject: InvolvedObject,
  { reason, message }: ClusterEvent,
  now: Date,
): KubeObject & Readonly<Record<string, unknown>> {
  const { name, namespace, uid } = subject.metadata;
  const at = formatRfc3339(now);
  const digest = createHash("sha256").update([uid, reason, message].join("\n")).digest("hex").slice(0, 16);
  return {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name: `${name}.${digest}`, namespace },
    involvedObject: { apiVersion: subject.apiVersion, kind: subject.kind, name, namespace, uid },
    type: EVENT_TYPE_BY_REASON[reason],
    reason,
    message: message.slice(0, MAX_MESSAGE_LENGTH),
    firstTimestamp: at,
    lastTimestamp: at,
    count: 1,
    source: { component: MANAGER_NAME },
    reportingComponent: MANAGER_NAME,
    reportingInstance: MANAGER_NAME,
  };
}

/** The fields that Porpoise reads from other components' events. */
export interface StoredKubeEvent extends KubeObject {
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly involvedObject?: { readonly uid?: string; readonly kind?: string; readonly name?: string };
  /** One of the next three fields has the time of the last occurrence, depending on the reporter. */
  readonly lastTimestamp?: string | null;
  readonly eventTime?: string | null;
  readonly series?: { readonly lastObservedTime?: string } | null;
}

/**
 * Lists events by fields such as `involvedObject.uid`. Errors give an empty list, since events are only
 * supplementary.
 */
export function listKubeEvents(
  kube: Pick<KubeClient, "list">,
  namespace: string | undefined,
  fields: Readonly<Record<string, string>>,
): Promise<readonly StoredKubeEvent[]> {
  return kube.list<StoredKubeEvent>({ apiVersion: "v1", kind: "Event", namespace, fields }).catch(() => []);
}

export const EVENT_PERMISSIONS: RbacPermission = {
  apiVersion: "v1",
  kinds: ["Event"],
  verbs: ["get", "list", "create", "patch"],
  reason:
    "reports what it does and counts repetitions; lists them because only events say why a pod does not start",
};

export interface KubeEventSink {
  readonly kube: Pick<KubeClient, "create" | "get" | "patch">;
  readonly log?: ControllerLogger;
}

/** A failure to store an event is logged and does not fail the reconcile. */
export async function recordKubeEvents(
  { kube, log }: KubeEventSink,
  subject: InvolvedObject,
  events: readonly ClusterEvent[],
  now: Date,
): Promise<void> {
  const { namespace, name } = subject.metadata;
  for (const event of events) {
    const details = { cluster: `${namespace ?? ""}/${name}`, reason: event.reason };
    const message = event.message.slice(0, MAX_MESSAGE_LENGTH);
    if (EVENT_TYPE_BY_REASON[event.reason] === "Warning") log?.warn(details, message);
    else log?.info(details, message);
    await createOrIncrement(kube, buildEventObject(subject, event, now)).catch((error: unknown) => {
      const reason = getErrorMessage(error);
      log?.warn({ ...details, error: reason }, "failed to record the event");
    });
  }
}

async function createOrIncrement(
  kube: KubeEventSink["kube"],
  event: ReturnType<typeof buildEventObject>,
): Promise<void> {
  if (await kube.create(event)) return;
  const ref = toObjectRef(event);
  const existing = await kube.get<KubeObject & { readonly count?: number }>(ref);
  const count = (existing?.count ?? 0) + 1;
  await kube.patch(ref, { count, lastTimestamp: event["lastTimestamp"] });
}
