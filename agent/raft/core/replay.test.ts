/** After an aborted clone, an empty member either replays the binary logs or waits for its donor. */
import { expect, test } from "vitest";
import { sampleHeartbeat, RAFT_STEP_INPUT, sampleRaftState } from "../../../test/samples/raft";
import { applyEvent, receiveHeartbeat } from "../../../test/samples/raftSteps";
import { step, type RaftEvent, type MysqldAction } from "./index";

function afterAborted(
  aborted: Partial<Extract<RaftEvent, { type: "cloneAborted" }>>,
): MysqldAction | undefined {
  const cloning = sampleRaftState({
    state: { mysqld: "cloning", beforeClone: { abstain: false, cloning: false } },
  });
  const [hearing] = receiveHeartbeat(cloning);
  const [state] = applyEvent(hearing, { type: "cloneAborted", term: 7, reason: "no donor", ...aborted });
  const later = { ...RAFT_STEP_INPUT, now: state.deadlines.retry ?? NaN };
  const heard: RaftEvent = { type: "message", message: sampleHeartbeat() };
  return step(state, heard, later)[1].flatMap((each) => (each.do === "mysqld" ? each.mysqldAction : []))[0];
}

test("an empty member replays all binary logs if no donor is available", () => {
  expect(afterAborted({})).toMatchObject({ name: "follow", replaysAllHistory: true });
});

test("an empty member waits for a busy donor instead of replaying the binary logs", () => {
  const verb = afterAborted({ isDonorBusy: true });
  expect(verb).toMatchObject({ name: "follow" });
  expect(verb).not.toHaveProperty("replaysAllHistory");
});
