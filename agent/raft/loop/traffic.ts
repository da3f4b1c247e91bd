/** Records Raft messages and mysqld actions in the metrics. */
import type { RaftEvent, MysqldActionEvent, MysqldActionName } from "../core/types";
import type { RaftRunnerObserver } from "./runner";
import type { TopologyMetricsRecorder } from "../../topology/dependencies";

const ACTION_BY_RESULT: Readonly<
  Partial<Record<Exclude<MysqldActionEvent["type"], "failed">, MysqldActionName>>
> = {
  mysqldReady: "startMysqld",
  receiverStopped: "stopReceiver",
  receivedRead: "readReceived",
  fenced: "fence",
  closedAhead: "closeAhead",
  drained: "drain",
  armed: "arm",
  barrierAcked: "barrier",
  opened: "open",
  quiesced: "quiesce",
  followed: "follow",
  diverged: "follow",
  rewound: "rewind",
  dataRecovered: "recoverData",
  dataUnrecoverable: "recoverData",
  cloned: "clone",
  marked: "mark",
};

function getCompletedAction(event: RaftEvent): MysqldActionName | undefined {
  if (event.type === "failed") return event.verb;
  return ACTION_BY_RESULT[event.type as keyof typeof ACTION_BY_RESULT];
}

/** `now` returns monotonic time in milliseconds. */
export function createRaftMetricsObserver(
  traffic: TopologyMetricsRecorder,
  now: () => number,
): RaftRunnerObserver {
  const startedAt = new Map<MysqldActionName, number>();
  return {
    event(event) {
      if (event.type === "message") traffic.message(event.message.type, "in");
      const verb = getCompletedAction(event);
      const since = verb && startedAt.get(verb);
      if (verb === undefined || since === undefined) return;
      startedAt.delete(verb);
      traffic.verb(verb, event.type === "failed" ? "failed" : "ok", (now() - since) / 1000);
    },
    action(action) {
      if (action.do === "verb") startedAt.set(action.verb.verb, now());
      if (action.do === "send" || action.do === "sendByName") traffic.message(action.message.type, "out");
    },
  };
}
