/**
 * Vitest setup file that cancels the timeouts that a unit test file leaves pending. The files share a process,
 * so a retry loop would otherwise keep running, and would reschedule itself on a later file's fake clock.
 */
import { afterAll, vi } from "vitest";

/** Libraries keep one timer for the whole process and refresh it, so theirs must not be cancelled. */
const LIBRARY_FRAME = /node_modules|node:/;

const real = { setTimeout, clearTimeout };
/** Weak references, so that tests of memory use do not count the callbacks of expired timeouts. */
const timeouts: WeakRef<NodeJS.Timeout>[] = [];

globalThis.setTimeout = new Proxy(real.setTimeout, {
  apply(target, receiver, args): NodeJS.Timeout {
    const timeout = Reflect.apply(target, receiver, args) as NodeJS.Timeout;
    const [, , caller = ""] = new Error().stack?.split("\n") ?? [];
    if (!LIBRARY_FRAME.test(caller)) timeouts.push(new WeakRef(timeout));
    return timeout;
  },
});

afterAll(() => {
  vi.useRealTimers();
  globalThis.setTimeout = real.setTimeout;
  for (const timeout of timeouts) real.clearTimeout(timeout.deref());
});
