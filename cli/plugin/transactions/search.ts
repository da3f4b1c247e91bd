/** Starts the search in as many pods as the requested period needs, and reports its progress and problems. */
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { formatQuantity } from "../../../api/kinds/quantity";
import { formatGtidSet } from "../../../api/mysql/gtid";
import type { FoundTransaction, SearchRequest, TransactionFilter } from "../../../api/wire/transactionSearch";
import type { Pod } from "../../../lib/kube/objects";
import { toPlainText } from "../../../utils/plainText";
import { ProgressLine } from "../actions/progressLine";
import type { CommandInvocation, StreamingProcess } from "../framework/command";
import { CLI_EXIT_CODES, CliError, toCliError } from "../framework/errors";
import { buildKubectlConnectionFlags, startKubectl } from "../framework/kubectl";
import { CombinedCoverage } from "./coverage";
import { mergeTransactions, RemoteSearch } from "./remoteSearch";
import { findArchiveSource, listMemberSources, type SearchSource } from "./sources";

/** Covers kubectl's connection and the listing of a large archive. */
const START_LIMIT_MS = 120_000;

type SearchCall = Pick<CommandInvocation, "host" | "globalFlags" | "connect">;

/** A search whose program is starting, and waits for its request. */
interface LaunchedSearch {
  readonly source: SearchSource;
  readonly started: Promise<StreamingProcess>;
  readonly send: (line: string) => void;
}

export class ClusterSearch {
  readonly coverage: CombinedCoverage;
  /** Transactions of the requested period may have been left out because of an error. */
  hasFailures = false;
  private readonly processes: Promise<StreamingProcess>[] = [];
  private readonly searches: { readonly source: SearchSource; readonly search: RemoteSearch }[] = [];
  private readonly progress: ProgressLine;
  private readonly startedAtMs: number;
  private isProgressShown = false;

  constructor(
    private readonly call: SearchCall,
    private readonly cluster: MySQLCluster,
    private readonly filter: TransactionFilter,
  ) {
    this.coverage = new CombinedCoverage(filter);
    this.progress = new ProgressLine(call.host.err);
    this.startedAtMs = call.host.nowMs();
  }

  get bytes(): number {
    return this.searches.reduce((sum, { search }) => sum + search.bytes, 0);
  }

  /**
   * Yields the matching transactions, oldest first. The caller may print between them.
   * @throws CliError if no pod can be searched, or if the user may not run commands in the pods
   */
  async *run(): AsyncGenerator<FoundTransaction> {
    const { signal } = this.call.host;
    const stop = (): void =>
      this.processes.forEach(
        (started) =>
          void started.then(
            (process) => process.stop(),
            () => undefined,
          ),
      );
    signal.addEventListener("abort", stop);
    try {
      await this.startSources();
      for await (const transaction of mergeTransactions(this.searches.map(({ search }) => search))) {
        if (signal.aborted) return;
        this.clearProgress();
        yield transaction;
      }
    } finally {
      signal.removeEventListener("abort", stop);
      stop();
      this.clearProgress();
    }
  }

  private async startSources(): Promise<void> {
    const { first, others } = listMemberSources(this.cluster);
    // Each request depends on the previous answer, but most of the time goes into starting the program.
    const members = first.map((source) => this.launch(source));
    const isArchived = resolveArchiveSettings(this.cluster.spec) !== undefined;
    // A search without a start time needs the archive as soon as any binary log has been purged.
    const archive =
      isArchived && this.filter.sinceMicros === undefined
        ? await this.launchArchive().catch(() => undefined)
        : undefined;
    for (const launched of members) await this.start(launched);
    if (isArchived && !this.coverage.isComplete())
      await this.startArchive(archive ?? (await this.launchArchive()));
    for (const source of others) if (!this.coverage.isComplete()) await this.start(this.launch(source));
    if (this.searches.length === 0)
      throw new CliError(
        `no pod of cluster ${this.cluster.metadata.name} could be searched; check the cluster with kubectl porpoise status`,
      );
    if (!first.some(({ role }) => role === "primary"))
      this.warn("the cluster has no primary, so the newest transactions may be missing");
  }

  /** Returns undefined if the archiver's pod is not running. */
  private async launchArchive(): Promise<LaunchedSearch | undefined> {
    const { name, namespace } = this.cluster.metadata;
    const labels = { [LABEL.cluster]: name, [LABEL.component]: "archive" };
    const { api } = await this.call.connect();
    const source = findArchiveSource(
      await api.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels }),
    );
    return source && this.launch(source);
  }

  private async startArchive(launched: LaunchedSearch | undefined): Promise<void> {
    if (launched) return this.start(launched);
    this.hasFailures = true;
    this.warn("cannot search the archive, because the archiver's pod is not running");
  }

  private launch(source: SearchSource): LaunchedSearch {
    const { host } = this.call;
    host.signal.throwIfAborted();
    const args = [
      `--namespace=${this.cluster.metadata.namespace}`,
      "--stdin",
      source.pod,
      `--container=${source.container}`,
      "--",
      ...source.command,
    ];
    const { promise: input, resolve: send } = Promise.withResolvers<string>();
    const started = buildKubectlConnectionFlags(this.call).then((flags) =>
      startKubectl(host, ["exec", ...flags, ...args], input),
    );
    started.catch(() => undefined); // It is awaited in its turn, unless an earlier search has failed.
    this.processes.push(started);
    return { source, started, send };
  }

  private async start({ source, started, send }: LaunchedSearch): Promise<void> {
    this.call.host.signal.throwIfAborted();
    const request: SearchRequest = { filter: this.filter, skip: formatGtidSet(this.coverage.gtids) };
    this.showProgress(`Opening ${source.description}`);
    send(`${JSON.stringify(request)}\n`);
    const process = await started;
    const onError = (message: string): void => {
      this.hasFailures = true;
      this.warn(`in ${source.description}: ${message}`);
    };
    const search = new RemoteSearch(process, { onError, onProgress: () => this.showSearchProgress() });
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      process.stop();
    }, START_LIMIT_MS);
    try {
      this.coverage.add(source.role, await search.readCoverage());
      this.searches.push({ source, search });
    } catch (cause) {
      process.stop();
      const { message, exitCode } = toCliError(cause);
      const reason = isLate ? `no answer within ${START_LIMIT_MS / 1_000} s` : message;
      if (exitCode === CLI_EXIT_CODES.forbidden)
        throw new CliError(`cannot search ${source.description}: ${reason}`, exitCode);
      // The primary and the archive normally have everything that a replica has.
      this.hasFailures ||= source.role !== "replica";
      this.warn(`cannot search ${source.description}: ${reason}`);
    } finally {
      clearTimeout(timer);
    }
  }

  private showSearchProgress(): void {
    const running = this.searches.filter(({ search }) => search.fractionRead > 0 && search.fractionRead < 1);
    if (running.length === 0) return;
    const shares = running.map(({ search }) => `${Math.floor(100 * search.fractionRead)}%`);
    this.showProgress(
      `Searching ${running.map(({ source }) => source.description).join(" and ")}`,
      `${shares.join(" and ")}, ${formatQuantity(this.bytes)} read`,
    );
  }

  private showProgress(step: string, detail?: string): void {
    this.progress.show(step, this.call.host.nowMs() - this.startedAtMs, detail);
    this.isProgressShown = true;
  }

  private clearProgress(): void {
    if (this.isProgressShown) this.progress.clear();
    this.isProgressShown = false;
  }

  private warn(message: string): void {
    // Ctrl-C also ends kubectl, which is not a problem to report.
    if (this.call.host.signal.aborted) return;
    this.clearProgress();
    this.progress.printLine(`warning: ${toPlainText(message)}`);
  }
}
