/**
 * The binary log archiver, which copies a cluster's committed transactions to a store across failovers. After
 * any failure it reports the error, waits, and resumes from the state in the store.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { ArchiveConfig } from "../../api/wire/archive";
import type { ArchiveState } from "../../api/wire/archiveState";
import { errorText } from "../../api/kinds/errorText";
import { windowOf, type Base, type Window } from "../../api/plan/retention";
import { computeBackoffMs } from "../../lib/backoff";
import { readKey } from "../catalog/encryption";
import { openArchive, type Archive } from "../replay/stored";
import { openStore } from "../store/open";
import type { Store } from "../store/store";
import type { Beginning } from "./beginning";
import { Committed } from "./committed";
import { ContinuityCheck } from "./continuity";
import { ForeignBackups } from "./foreignBackups";
import { OtherMembersLogs } from "./otherMembersLogs";
import { Pieces } from "./pieces";
import { Session } from "./session";
import { readCommitted } from "./source";
import { Spool } from "./spool";
import { Bases, outlineOf, readArchiveProgress, type ArchiveProgress } from "./archiveProgress";
import { tidyUp } from "./tidy";

const RETRY_BACKOFF = { initialMs: 1_000, maxMs: 30_000 };
/** How often to check for new backups, which may close a gap. */
const BASES_MS = 60_000;
const TIDY_MS = 3_600_000;

export interface Around {
  /** Aborts when the process is terminated. */
  readonly signal: AbortSignal;
  tell(state: ArchiveState): Promise<void>;
}

/**
 * Resolves after the signal aborts, once everything committed until then is archived or archiving has failed.
 */
export async function keepArchive(config: ArchiveConfig, around: Around): Promise<void> {
  const archiver = new Archiver(config, around);
  const { signal } = around;
  for (let failures = 0; !signal.aborted;) {
    const rounds = await archiver.attempt();
    failures = rounds > 0 ? 0 : failures + 1;
    await sleep(computeBackoffMs(RETRY_BACKOFF, failures), undefined, { signal }).catch(() => undefined);
  }
}

class Archiver {
  private standing: ArchiveProgress = { bytes: 0 };
  private readonly backups = new Bases();
  private bases: readonly Base[] = [];
  private basesAt = -Infinity;
  private tidiedAt = -Infinity;
  private readonly foreign = new ForeignBackups();
  private readonly continuity: ContinuityCheck;
  private readonly elsewhere: OtherMembersLogs;

  constructor(
    private readonly config: ArchiveConfig,
    private readonly around: Around,
  ) {
    this.continuity = new ContinuityCheck(config);
    this.elsewhere = new OtherMembersLogs(config);
  }

  /** Archives until an error occurs, and reports that error. @returns the number of successful rounds */
  async attempt(): Promise<number> {
    const { config, around } = this;
    let rounds = 0;
    let [session, spool, pieces]: [Session?, Spool?, Pieces?] = [];
    let checked: Committed | undefined;
    try {
      const key = await readKey(config.key);
      const store = await openStore(config.store);
      pieces = new Pieces(store, config.clusterId, key);
      // Check that a primary exists before listing a store that may hold thousands of objects.
      await readCommitted(config);
      const common = { pieces, key, signal: around.signal };
      let beginning: Beginning;
      do {
        this.standing = await readArchiveProgress(pieces);
        await this.readBases(store);
        // Query the primary after reading the store, because another archiver may have been writing until
        // now.
        checked?.close();
        checked = await Committed.open(config);
        beginning = await this.continuity.findBeginning(this.standing.last, this.bases);
      } while (await this.elsewhere.fill(common, this.standing, beginning));
      spool = await Spool.open(config.scratch);
      session = await Session.begin({ ...common, where: config, spool }, this.standing, beginning);
      // A connection that has lasted since the check proves that the session reads the server that was checked.
      checked.assertSame(session.serverUuid);
      await checked.ask();
      checked.close();
      for (let isLast = false; !isLast; rounds += 1) {
        isLast = around.signal.aborted;
        // The first round immediately stores the backlog from before this attempt.
        await session.round(rounds === 0 ? 0 : config.intervalMs);
        this.standing = session.standing;
        await this.lookAfter(store, pieces, key);
        session.standing = this.standing;
        await this.tell();
      }
    } catch (error) {
      await this.tell(errorText(error));
    } finally {
      checked?.close();
      session?.close();
      // If the store is failing, that error has already been reported.
      await pieces?.marks.settle().catch(() => undefined);
      await spool?.close();
    }
    return rounds;
  }

  private async lookAfter(store: Store, pieces: Pieces, key: Buffer | undefined): Promise<void> {
    const now = performance.now();
    if (now - this.basesAt > BASES_MS) await this.readBases(store);
    const open = (): Promise<Archive> => openArchive(store, this.config.clusterId, key);
    await this.foreign.check(this.bases, this.standing, this.keptSince(), open);
    if (now - this.tidiedAt < TIDY_MS) return;
    const oldest = this.window().needs[0];
    await tidyUp(
      pieces,
      this.standing,
      this.bases.find(({ path }) => path === oldest),
    );
    this.standing = await readArchiveProgress(pieces);
    this.tidiedAt = now;
  }

  private async readBases(store: Store): Promise<void> {
    this.bases = await this.backups.read(store, this.config.clusterId);
    this.basesAt = performance.now();
  }

  private keptSince(): Date {
    return new Date(Date.now() - this.config.keepMs);
  }

  private window(): Window {
    return windowOf(
      this.foreign.exclude(this.bases, this.standing),
      outlineOf(this.standing),
      this.keptSince(),
    );
  }

  /** Never rejects: archiving continues even if its state cannot be reported. */
  private async tell(problem?: string): Promise<void> {
    const { bytes, last } = this.standing;
    // An empty window would tell the controller that there is no gap and that every backup may be deleted.
    const hasReadStore = this.basesAt > -Infinity;
    const state = {
      ...(hasReadStore && this.window()),
      at: new Date().toISOString(),
      bytes,
      ...(last && { lastCommit: last.lastCommit }),
      ...(problem && { problem }),
    };
    await this.around.tell(state).catch(() => undefined);
  }
}
