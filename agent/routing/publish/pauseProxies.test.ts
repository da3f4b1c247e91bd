import { expect, test } from "vitest";
import type { AgentRoute } from "../../../api/wire/route";
import { ProxyPauseTracker } from "./pauseProxies";

const route = (tag: string, leads: boolean): AgentRoute => ({ tag, leads }) as AgentRoute;

test("a switchover waits until each proxy confirms that it has paused its clients", async () => {
  const tracker = new ProxyPauseTracker(() => 0);
  tracker.recordPoll("a", undefined);
  tracker.recordResponse("a", route("open", true));
  tracker.recordPoll("a", "open");
  let isHeld = false;
  const held = tracker.waitUntilPaused(60_000).then((is) => (isHeld = is));
  tracker.recordResponse("a", route("closed", false));
  await Promise.resolve();
  expect(isHeld).toBe(false);
  tracker.recordPoll("a", "closed");
  expect(await held).toBe(true);
});

test("a switchover does not wait for unresponsive or absent proxies", async () => {
  let now = 0;
  const tracker = new ProxyPauseTracker(() => now);
  expect(await tracker.waitUntilPaused(60_000)).toBe(false);
  tracker.recordPoll("a", undefined);
  expect(await tracker.waitUntilPaused(1)).toBe(true);
  now = 60_000;
  expect(await tracker.waitUntilPaused(60_000)).toBe(false);
});
