/** Starts switchovers in a loopback cluster. */
import { waitUntil } from "../waits";
import type { LoopbackInstance } from "./cluster";

/** Repeats the request, because the primary learns only with a later heartbeat that a replica is eligible. */
export const requestSwitchover = (primary: LoopbackInstance, to?: string): Promise<void> =>
  waitUntil(
    "the primary to accept the switchover",
    async () => (await primary.requestAgent("POST", "/v1/transfer", { to, reason: "a test" })).status === 200,
  );
