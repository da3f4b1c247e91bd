/** Checks each batch of binary logs for conflicts with skipped transactions before it is applied. */
import { EMPTY_GTID_SET, unionGtidSets, type GtidSet } from "../../../../api/mysql/gtid";
import { visitBinlog } from "../../../../lib/binlogSearch/visit";
import { getErrorMessage } from "../../../../utils/errorMessage";
import { scanBinlogSegment } from "../../../binlog/transactions";
import type { DataFinding } from "../../../job/differences";
import type { BinlogApplier } from "../applier";
import type { RelayLogFolder } from "../relayLogFolder";
import { SkipConflictDetector, type SkipCheckOptions } from "./conflicts";
import { describeAcceptedConflicts, describeConflictError, describeUncheckedTables } from "./messages";
import { createReplayedSchema } from "./schema";

const DEPENDENT_TRANSACTION_ADVICE =
  "if a transaction failed because it depends on a skipped one, skip it too or choose an earlier target";

export interface SkipCheckingOptions extends SkipCheckOptions {
  readonly acceptsConflicts: boolean;
  /** The folder that holds the files of each batch. */
  readonly folder: RelayLogFolder;
  readonly signal: AbortSignal;
}

export class SkipCheckingApplier {
  private readonly detector: SkipConflictDetector;
  /** The detector's schema version that the server has reached. */
  private appliedSchemaVersion = 0;
  /** The files that have been checked completely and not yet applied. */
  private readonly checkedFiles: string[] = [];

  constructor(
    private readonly applier: Pick<BinlogApplier, "apply" | "query">,
    private readonly options: SkipCheckingOptions,
  ) {
    this.detector = new SkipConflictDetector(options);
  }

  /** @throws Error if a restored table has a conflict that the user has not accepted */
  async apply(
    files: readonly string[],
    gtids: GtidSet,
    onProgress: (applied: number) => void,
  ): Promise<void> {
    for (const file of files) {
      let current = "";
      const schema = createReplayedSchema(async (statement) => {
        if (this.appliedSchemaVersion !== this.detector.schemaVersion) await this.applyBefore(current, file);
        return this.applier.query(statement);
      });
      await visitBinlog(this.read(file), ({ gtid }) => {
        current = gtid;
        return this.detector.visit(gtid, schema);
      });
      this.checkedFiles.push(file);
    }
    await this.applyChecked(gtids, onProgress);
  }

  /** A user who accepts conflicts also accepts those that could not be ruled out. */
  listFindings(): DataFinding[] {
    const kind = this.options.acceptsConflicts ? undefined : ("uncheckedSkips" as const);
    const [conflicts, unchecked] = [this.detector.listConflicts(), this.detector.listUnchecked()];
    return [
      ...(conflicts.length > 0 ? [{ message: describeAcceptedConflicts(conflicts) }] : []),
      ...(unchecked.length > 0 ? [{ kind, message: describeUncheckedTables(unchecked) }] : []),
    ];
  }

  /**
   * Gives the server the table definitions that this transaction saw. The start of the file is applied from a
   * copy, and the server ignores those transactions when it reads the whole file.
   */
  private async applyBefore(gtid: string, file: string): Promise<void> {
    const isReached = (transaction: { readonly gtid: string }): boolean => transaction.gtid === gtid;
    const { stopOffset = 0 } = await scanBinlogSegment(this.read(file), isReached);
    const copy = `${file}.start`;
    await this.options.folder.write(copy, this.read(file, stopOffset), { signal: this.options.signal });
    this.checkedFiles.push(copy);
    let gtids = EMPTY_GTID_SET;
    for (const checked of this.checkedFiles)
      gtids = unionGtidSets(gtids, (await scanBinlogSegment(this.read(checked), isReached)).gtids);
    await this.applyChecked(gtids, () => undefined);
  }

  private async applyChecked(gtids: GtidSet, onProgress: (applied: number) => void): Promise<void> {
    const conflicts = this.detector.listConflicts();
    if (conflicts.length > 0 && !this.options.acceptsConflicts)
      throw new Error(describeConflictError(conflicts));
    await this.applier.apply(this.checkedFiles.splice(0), gtids, onProgress).catch((cause: unknown) => {
      throw new Error(`${getErrorMessage(cause)} (${DEPENDENT_TRANSACTION_ADVICE})`, { cause });
    });
    this.appliedSchemaVersion = this.detector.schemaVersion;
  }

  private read(file: string, bytes = Infinity): AsyncIterable<Buffer> {
    const { folder, signal } = this.options;
    return folder.read(file, signal, bytes);
  }
}
