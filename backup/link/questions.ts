/** What the leader's agent asks over one connection: only the link reaches the other side. */
import { ASK, LINK_QUESTION, type LinkConfig, type LinkQuestion } from "../../api/wire/link";
import { messageInText } from "../../api/wire/schema";
import { OutsideReader } from "../outside/reader";
import type { ReadCommitted } from "../outside/server";
import { stateOf } from "../outside/state";
import { readFarPrimary } from "./farPrimary";
import type { SiteFeed } from "./siteFeed";

export class Questions {
  private reader: OutsideReader | undefined;

  constructor(
    private readonly config: LinkConfig,
    private readonly feed: SiteFeed | undefined,
    private readonly committed: ReadCommitted,
  ) {}

  /** As JSON; undefined = that is no question. */
  answer(statement: string): Promise<string> | undefined {
    if (!statement.startsWith(ASK)) return undefined;
    const question = messageInText(LINK_QUESTION, statement.slice(ASK.length));
    if (typeof question === "string") return Promise.reject(new Error(question));
    return this.about(question).then((answer) => JSON.stringify(answer));
  }

  close(): void {
    this.reader?.close();
  }

  private async about(question: LinkQuestion): Promise<object> {
    const { config, committed } = this;
    if (question.about === "feed") return this.feed?.state ?? {};
    if (question.about === "far") {
      if ("outside" in config || !config.live) throw new Error("the link reaches no cluster's primary");
      return readFarPrimary(config.live, question);
    }
    if (!("outside" in config)) throw new Error("the link reads no server outside");
    if (question.about === "outside") return stateOf(config, { checked: question.check, committed });
    this.reader ??= new OutsideReader(config.outside, committed);
    return { answers: await this.reader.read(question.statements) };
  }
}
