/** Records Raft messages and mysqld actions in the metrics. */
import type { Event, VerbEvent, VerbName } from "../raft/types";
import type { RunnerWatch } from "../runner";
import type { Traffic } from "../topology/surroundings";

const ENDS: Readonly<Partial<Record<Exclude<VerbEvent["type"], "failed">, VerbName>>> = {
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
  cloned: "clone",
  marked: "mark",
};

function verbEnded(event: Event): VerbName | undefined {
  if (event.type === "failed") return event.verb;
  return ENDS[event.type as keyof typeof ENDS];
}

/** `now` returns monotonic time in milliseconds. */
export function watchTraffic(traffic: Traffic, now: () => number): RunnerWatch {
  const startedAt = new Map<VerbName, number>();
  return {
    event(event) {
      if (event.type === "message") traffic.message(event.message.type, "in");
      const verb = verbEnded(event);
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
