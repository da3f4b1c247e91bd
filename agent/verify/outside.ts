/**
 * Compares this cluster with the external server that it replicates from. The external server reads each
 * chunk first, through the replication link, and this member reads it after catching up.
 */
import { OUTSIDE_ROWS } from "../../api/wire/link";
import type { TableReader } from "../replication/control";
import type { LinkSession } from "../site/askLink";
import type { Others } from "./compare";
import { answerChecksum, type Reader } from "./reader";

export interface Sides {
  readonly name: string;
  /** The reference side, which reads each chunk first. */
  readonly reader: Reader;
  readonly others: () => Others;
  close(): void;
}

export async function withOutside(link: LinkSession, self: string, own: TableReader): Promise<Sides> {
  const ask: TableReader["ask"] = async (asked, limitMs) => {
    // MySQL 5.7 and MariaDB do not support FOR SHARE.
    const statements = asked.map((one) => one.replace(/ FOR SHARE$/, " LOCK IN SHARE MODE"));
    return (await link.ask({ about: "rows", statements }, OUTSIDE_ROWS, limitMs)).answers;
  };
  try {
    const [[{ version = "" } = {}] = []] = await ask(["SELECT VERSION() version"], VERSION_MS);
    const across = { withoutJson: String(version).startsWith("5.") };
    const here: Reader = { ask: (statements, limitMs) => own.ask(statements, limitMs), across };
    const others: Others = {
      names: [self],
      async ask(_, request) {
        const answer = await answerChecksum(here, request);
        if (typeof answer === "string") throw new Error(answer);
        return answer;
      },
    };
    return {
      name: "the source server",
      reader: { ask, across },
      others: () => others,
      close: () => link.close(),
    };
  } catch (error) {
    link.close();
    throw error;
  }
}

const VERSION_MS = 10_000;
