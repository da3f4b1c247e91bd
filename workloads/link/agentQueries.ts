/** Answers the queries of the primary's agent on one connection. Only the link can reach the source. */
import { getErrorMessage } from "../../utils/errorMessage";
import { formatGtidSet, parseGtidSet, type GtidSet } from "../../api/mysql/gtid";
import {
  LINK_QUERY_PREFIX,
  LINK_QUERY_SCHEMA,
  type LinkFeedStatus,
  type ReplicationLinkConfig,
  type LinkQuery,
} from "../../api/wire/link";
import { SELECT_GTID_EXECUTED } from "../../api/wire/externalServer";
import { parseWireMessageJson } from "../../api/wire/schema";
import { connectToBinlogSource } from "../binlog/source";
import { ExternalReadOnlySession } from "../migration/reader";
import { ExternalServerSession } from "../migration/server";
import { readExternalSourceState, readSourceRole, type LateWriteObserver } from "../migration/state";
import { readRemotePrimary } from "./remotePrimary";
import type { ClusterBinlogFeed } from "./clusterFeed";
import type { ExternalCommitTracker } from "./externalCommits";

const SOURCE_TIMEOUT_MS = 3_000;

export class LinkQueryHandler {
  private reader: ExternalReadOnlySession | undefined;

  constructor(
    private readonly config: ReplicationLinkConfig,
    private readonly feed: ClusterBinlogFeed | undefined,
    private readonly tracker: ExternalCommitTracker,
    private readonly observeLateWrites: LateWriteObserver | undefined,
  ) {}

  /** Returns the response as JSON, or undefined if the statement is not an agent query. */
  answer(statement: string): Promise<string> | undefined {
    if (!statement.startsWith(LINK_QUERY_PREFIX)) return undefined;
    const question = parseWireMessageJson(LINK_QUERY_SCHEMA, statement.slice(LINK_QUERY_PREFIX.length));
    if (typeof question === "string") return Promise.reject(new Error(question));
    return this.dispatch(question).then((answer) => JSON.stringify(answer));
  }

  close(): void {
    this.reader?.close();
  }

  private async describeFeed(withSource: boolean): Promise<LinkFeedStatus> {
    const state = this.feed?.state ?? {};
    if (!withSource || state.archive) return state;
    try {
      const gtids = await this.readSourceGtids();
      // A link without a live source reads the archive, also before the first receiver has connected.
      return gtids ? { source: { gtids: formatGtidSet(gtids) } } : { archive: {} };
    } catch (error) {
      return { source: { error: getErrorMessage(error) } };
    }
  }

  private async readSourceGtids(): Promise<GtidSet | undefined> {
    const { config } = this;
    if ("outside" in config) {
      const server = await ExternalServerSession.connectToAny(config.outside, SOURCE_TIMEOUT_MS);
      // The source may be made read-only before a cutover is requested. The cutover reports any error.
      await readSourceRole(server)
        .then((role) => this.observeLateWrites?.(server, role))
        .catch(() => undefined);
      return this.tracker.committed(server).finally(() => server.close());
    }
    if (!config.live) return undefined;
    const session = await connectToBinlogSource({ ...config.live, connectMs: SOURCE_TIMEOUT_MS });
    const { gtids } = await session.queryRow(SELECT_GTID_EXECUTED).finally(() => session.close());
    return parseGtidSet(String(gtids));
  }

  private async dispatch(question: LinkQuery): Promise<object> {
    const { config, tracker } = this;
    const { committed } = tracker;
    if (question.about === "feed") return this.describeFeed(question.withSource === true);
    if (question.about === "far") {
      if ("outside" in config || !config.live)
        throw new Error("the replication link is not configured to connect to a remote primary");
      return readRemotePrimary(config.live, question);
    }
    if (!("outside" in config))
      throw new Error("the replication link is not configured to connect to an external server");
    if (question.about === "outside") {
      const state = await readExternalSourceState(config, {
        checked: question.check,
        acceptSourceWrites: question.acceptSourceWrites,
        committed,
        observeLateWrites: this.observeLateWrites,
      });
      return { ...state, lastChange: tracker.filter?.lastChange };
    }
    this.reader ??= new ExternalReadOnlySession(config.outside, committed);
    return { answers: await this.reader.read(question.statements) };
  }
}
