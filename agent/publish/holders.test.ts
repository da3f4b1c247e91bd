import { expect, test } from "vitest";
import type { Route } from "../../api/wire/route";
import { Holders } from "./holders";

const route = (tag: string, leads: boolean): Route => ({ tag, leads }) as Route;

test("a switchover waits until each proxy confirms that it has paused its clients", async () => {
  const holders = new Holders(() => 0);
  holders.asked("a", undefined);
  holders.answered("a", route("open", true));
  holders.asked("a", "open");
  let isHeld = false;
  const held = holders.hold(60_000).then((is) => (isHeld = is));
  holders.answered("a", route("closed", false));
  await Promise.resolve();
  expect(isHeld).toBe(false);
  holders.asked("a", "closed");
  expect(await held).toBe(true);
});

test("a switchover does not wait for unresponsive or absent proxies", async () => {
  let now = 0;
  const holders = new Holders(() => now);
  expect(await holders.hold(60_000)).toBe(false);
  holders.asked("a", undefined);
  expect(await holders.hold(1)).toBe(true);
  now = 60_000;
  expect(await holders.hold(60_000)).toBe(false);
});
