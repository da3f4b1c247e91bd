/** Checks that clients of the primary Service see no stale read and no lost write across failovers. */
import { expect } from "vitest";
import { incident, type Fault } from "../../../testkit/faults/incident";
import { sleep } from "../../../testkit/waits";
import { buildChecker, checkHistory } from "../../faults/history";
import { cut, signalled } from "./podFaults";
import { Recorders } from "./recorders";
import { SHOP, scenario, underWriters } from "../shop";

/** The pause between faults, which lets each primary serve some reads and writes. */
const BETWEEN_MS = 2_000;

const FAULTS: readonly Fault[] = [signalled("mysqld", "SIGKILL"), cut("both"), cut("in")];

scenario("reads and writes stay linearizable while primaries are killed and partitioned", () =>
  underWriters({ writers: 2 }, async (writers) => {
    const checker = await buildChecker();
    const recorders = await Recorders.start(SHOP, Math.floor(Date.now() / 1000) % 1_000_000);
    try {
      for (const fault of FAULTS) {
        await sleep(BETWEEN_MS);
        await incident(SHOP, writers, fault);
      }
    } finally {
      const history = await recorders.stop();
      const judged = await checkHistory(checker, history);
      console.log(
        `${judged.operations} operations, ${judged.unknown} with unknown outcome: ${judged.result}`,
      );
      expect(judged).toMatchObject({ result: "ok", illegal: null });
      expect(judged.operations).toBeGreaterThan(500);
    }
  }),
);
