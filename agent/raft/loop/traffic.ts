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
  classified: "classify",
  emptyCommitted: "commitEmpty",
  marked: "mark",
};

function getCompletedAction(event: RaftEvent): MysqldActionName | undefined {
  if (event.type === "failed") return event.actionName;
  return ACTION_BY_RESULT[event.type as keyof typeof ACTION_BY_RESULT];
}

/** `now` returns monotonic time in milliseconds. */
export function createRaftMetricsObserver(
  recorder: TopologyMetricsRecorder,
  now: () => number,
): RaftRunnerObserver {
  const startedAt = new Map<MysqldActionName, number>();
  return {
    onEvent(event) {
      if (event.type === "message") recorder.recordMessage(event.message.type, "in");
      const actionName = getCompletedAction(event);
      const since = actionName && startedAt.get(actionName);
      if (actionName === undefined || since === undefined) return;
      startedAt.delete(actionName);
      recorder.recordAction(actionName, event.type === "failed" ? "failed" : "ok", (now() - since) / 1000);
    },
    onAction(action) {
      if (action.do === "mysqld") startedAt.set(action.mysqldAction.name, now());
      if (action.do === "send" || action.do === "sendByName")
        recorder.recordMessage(action.message.type, "out");
    },
  };
}
