/** Stops serving clients on the switchover target, because the primary Service is about to route to it. */
import { closeMysqldToClients } from "../../../mysqld/clients/gate";
import type { MysqldActionHandler } from "./context";
import { awaitApplierCatchUp } from "./awaitCatchUp";

export const closeSwitchoverTargetToClients: MysqldActionHandler<"closeAhead"> = async (context) => {
  const { server, term, throwIfSuperseded } = context;
  await awaitApplierCatchUp(context);
  // If another member is elected instead, writers are still routed here for a while, as to a former primary.
  server.writableUntil = performance.now();
  await closeMysqldToClients(server, "closeAhead", server.limits.readOnlyTimeoutMs);
  throwIfSuperseded();
  await server.loginHold.hold();
  throwIfSuperseded();
  return { type: "closedAhead", term };
};
