/** The successor serves no client any more: the primary's Service is about to lead here. */
import { closeGate } from "../../mysqld/gate";
import type { Handler } from "./context";
import { drawLevel } from "./drawLevel";

export const closeAhead: Handler<"closeAhead"> = async (context) => {
  const { server, term, check } = context;
  await drawLevel(context);
  // Should another be elected, writers are led here for a while, as to a former primary.
  server.ledUntil = performance.now();
  await closeGate(server, "closeAhead", server.limits.readOnlyMs);
  check();
  await server.logins.hold();
  check();
  return { type: "closedAhead", term };
};
