/** Stops serving clients on the switchover target, because the primary Service is about to route to it. */
import { closeGate } from "../../mysqld/gate";
import type { Handler } from "./context";
import { drawLevel } from "./drawLevel";

export const closeAhead: Handler<"closeAhead"> = async (context) => {
  const { server, term, check } = context;
  await drawLevel(context);
  // If another member is elected instead, writers are still routed here for a while, as to a former primary.
  server.ledUntil = performance.now();
  await closeGate(server, "closeAhead", server.limits.readOnlyMs);
  check();
  await server.logins.hold();
  check();
  return { type: "closedAhead", term };
};
