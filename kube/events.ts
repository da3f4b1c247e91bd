/** Records Kubernetes events about Porpoise resources, and logs each one. */
import { createHash } from "node:crypto";
import { type ClusterEvent, EVENTS } from "../api/kinds/events";
import { MANAGER } from "../api/kinds/labels";
import type { ApiObject } from "../api/kinds/object";
import type { Right } from "../api/kinds/rights";
import type { Log } from "./log";
import { refOf, type KubeObject } from "./objects";
import { rfc3339 } from "./time";
import type { Kube } from "./port";
import { errorText } from "../api/kinds/errorText";

/** Kubernetes rejects longer messages. */
const MESSAGE_MAX = 1_024;

type About = Pick<ApiObject, "apiVersion" | "kind" | "metadata">;

/**
 * The event's name is a hash of its content. A repeated event therefore increments the count of the same
 * object, even across restarts, until Kubernetes deletes it after an hour.
 */
export function eventObject(
  about: About,
  { reason, message }: ClusterEvent,
  now: Date,
): KubeObject & Readonly<Record<string, unknown>> {
  const { name, namespace, uid } = about.metadata;
  const at = rfc3339(now);
  const words = createHash("sha256").update([uid, reason, message].join("\n")).digest("hex").slice(0, 16);
  return {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name: `${name}.${words}`, namespace },
    involvedObject: { apiVersion: about.apiVersion, kind: about.kind, name, namespace, uid },
    type: EVENTS[reason],
    reason,
    message: message.slice(0, MESSAGE_MAX),
    firstTimestamp: at,
    lastTimestamp: at,
    count: 1,
    source: { component: MANAGER },
    reportingComponent: MANAGER,
    reportingInstance: MANAGER,
  };
}

/** The fields that Porpoise reads from other components' events. */
export interface ToldEvent extends KubeObject {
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
export function readEvents(
  kube: Pick<Kube, "list">,
  namespace: string | undefined,
  fields: Readonly<Record<string, string>>,
): Promise<readonly ToldEvent[]> {
  return kube.list<ToldEvent>({ apiVersion: "v1", kind: "Event", namespace, fields }).catch(() => []);
}

export const EVENT_RIGHTS: Right = {
  apiVersion: "v1",
  kinds: ["Event"],
  verbs: ["get", "list", "create", "patch"],
  why: "reports what it does and counts repetitions; lists them because only events say why a pod does not start",
};

export interface EventSink {
  readonly kube: Pick<Kube, "create" | "get" | "patch">;
  readonly log?: Log;
}

/** A failure to store an event is logged and does not fail the reconcile. */
export async function recordEvents(
  { kube, log }: EventSink,
  about: About,
  events: readonly ClusterEvent[],
  now: Date,
): Promise<void> {
  const { namespace, name } = about.metadata;
  for (const event of events) {
    const details = { cluster: `${namespace ?? ""}/${name}`, reason: event.reason };
    const message = event.message.slice(0, MESSAGE_MAX);
    if (EVENTS[event.reason] === "Warning") log?.warn(details, message);
    else log?.info(details, message);
    await store(kube, eventObject(about, event, now)).catch((error: unknown) => {
      const why = errorText(error);
      log?.warn({ ...details, error: why }, "failed to record the event");
    });
  }
}

async function store(kube: EventSink["kube"], event: ReturnType<typeof eventObject>): Promise<void> {
  if (await kube.create(event)) return;
  const ref = refOf(event);
  const told = await kube.get<KubeObject & { readonly count?: number }>(ref);
  const count = (told?.count ?? 0) + 1;
  await kube.patch(ref, { count, lastTimestamp: event["lastTimestamp"] });
}
