/** Answers the queries of the primary's agent on one connection. Only the link can reach the source. */
import { errorText } from "../../api/kinds/errorText";
import { formatGtidSet, parseGtidSet, type GtidSet } from "../../api/mysql/gtid";
import { ASK, LINK_QUESTION, type Feed, type LinkConfig, type LinkQuestion } from "../../api/wire/link";
import { READ_EXECUTED } from "../../api/wire/outside";
import { messageInText } from "../../api/wire/schema";
import { connect } from "../binlogs/source";
import { OutsideReader } from "../outside/reader";
import { OutsideServer, type ReadCommitted } from "../outside/server";
import { stateOf } from "../outside/state";
import { readFarPrimary } from "./farPrimary";
import type { SiteFeed } from "./siteFeed";

const SOURCE_TIMEOUT_MS = 3_000;

export class Questions {
  private reader: OutsideReader | undefined;

  constructor(
    private readonly config: LinkConfig,
    private readonly feed: SiteFeed | undefined,
    private readonly committed: ReadCommitted,
  ) {}

  /** Returns the response as JSON, or undefined if the statement is not an agent query. */
  answer(statement: string): Promise<string> | undefined {
    if (!statement.startsWith(ASK)) return undefined;
    const question = messageInText(LINK_QUESTION, statement.slice(ASK.length));
    if (typeof question === "string") return Promise.reject(new Error(question));
    return this.about(question).then((answer) => JSON.stringify(answer));
  }

  close(): void {
    this.reader?.close();
  }

  private async describeFeed(withSource: boolean): Promise<Feed> {
    const state = this.feed?.state ?? {};
    if (!withSource || state.archive) return state;
    try {
      const gtids = await this.readSourceGtids();
      // A link without a live source reads the archive, also before the first receiver has connected.
      return gtids ? { source: { gtids: formatGtidSet(gtids) } } : { archive: {} };
    } catch (error) {
      return { source: { error: errorText(error) } };
    }
  }

  private async readSourceGtids(): Promise<GtidSet | undefined> {
    const { config } = this;
    if ("outside" in config) {
      const server = await OutsideServer.first(config.outside, SOURCE_TIMEOUT_MS);
      return this.committed(server).finally(() => server.close());
    }
    if (!config.live) return undefined;
    const session = await connect({ ...config.live, connectMs: SOURCE_TIMEOUT_MS });
    const { gtids } = await session.ask(READ_EXECUTED).finally(() => session.close());
    return parseGtidSet(String(gtids));
  }

  private async about(question: LinkQuestion): Promise<object> {
    const { config, committed } = this;
    if (question.about === "feed") return this.describeFeed(question.withSource === true);
    if (question.about === "far") {
      if ("outside" in config || !config.live)
        throw new Error("the replication link is not configured to connect to a remote primary");
      return readFarPrimary(config.live, question);
    }
    if (!("outside" in config))
      throw new Error("the replication link is not configured to connect to an external server");
    if (question.about === "outside") return stateOf(config, { checked: question.check, committed });
    this.reader ??= new OutsideReader(config.outside, committed);
    return { answers: await this.reader.read(question.statements) };
  }
}
