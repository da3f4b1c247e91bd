/**
 * Closes HAProxy's client connections gradually, so that they do not all reconnect to another proxy at once.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { order } from "./socket";

/** New clients keep arriving for a second or two, until every node has seen the Service change. */
const FOLLOW_MS = 3_000;
const STEPS = 40;
const STEP_MS = 250;

export interface Session {
  readonly id: string;
  /** A counter that increases whenever the session is active. */
  readonly calls: string;
}

/** Returns the client sessions in the output of `show sess`. */
export function sessionsIn(text: string): readonly Session[] {
  return [...text.matchAll(/^(0x[0-9a-f]+): .*\bfe=(?:writes|reads)\b.*?\bcalls=(\w+)/gm)].map(
    ([, id = "", calls = ""]) => ({ id, calls }),
  );
}

/** Spreads the remaining sessions evenly over the remaining steps, idle sessions first. Pure. */
export function nextToGo(
  now: readonly Session[],
  before: readonly Session[],
  stepsLeft: number,
): readonly Session[] {
  const said = new Map(before.map(({ id, calls }) => [id, calls]));
  const isSilent = ({ id, calls }: Session): boolean => said.get(id) === calls;
  const sorted = [...now.filter(isSilent), ...now.filter((one) => !isSilent(one))];
  return sorted.slice(0, Math.ceil(now.length / Math.max(1, stepsLeft)));
}

/** Never throws: an unresponsive proxy has no clients to drain. */
export async function letGo(ports: {
  readonly run: string;
  readonly log: (message: string, about?: object) => void;
}): Promise<void> {
  const { run, log } = ports;
  try {
    await sleep(FOLLOW_MS);
    let before: readonly Session[] = [];
    for (let left = STEPS; left > 0; left -= 1) {
      const now = sessionsIn(await order(run, ["show sess"]));
      if (now.length === 0) break;
      const going = nextToGo(now, before, left);
      await order(
        run,
        going.map(({ id }) => `shutdown session ${id}`),
      );
      before = now;
      await sleep(STEP_MS);
    }
  } catch (error) {
    log("stopped draining because HAProxy is not responding", { reason: String(error) });
  }
}
