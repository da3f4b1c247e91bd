/**
 * Sweeps all MySQLBackups for unfinished, deleted and expired ones, and triggers schedules and store checks.
 */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { formatProblem } from "../../../api/kinds/problem";
import type { Settings } from "../../cluster/settings";
import type { KubeObject } from "../../../kube/objects";
import { ObjectLoop, type LoopPorts } from "../../records/loop";
import { clusterKeyOf } from "../../records/openRecords";
import { recordEvent, type RecordStore } from "../../records/store";
import { sweepRecords } from "../../records/sweep";
import { refuse } from "./follow";
import type { Backups } from "./kind";
import { LostSnapshots } from "./lost";
import { removal } from "./removal";
import { removeBackup, Schedules } from "./schedules";
import { survey } from "./survey";

type Backup = MySQLBackup & KubeObject;

/** Runs the backup tasks that are independent of a cluster's reconcile. */
export class BackupSweeps {
  readonly removals;
  readonly schedules;
  readonly surveys;
  private readonly lost;

  constructor(
    private readonly ports: LoopPorts,
    settings: Settings,
    private readonly known: Backups,
  ) {
    this.removals = new ObjectLoop(removal(ports, settings), ports);
    this.schedules = new Schedules(ports, known.book, known.isNeeded);
    this.surveys = new ObjectLoop(survey(ports, settings), ports);
    this.lost = new LostSnapshots(ports, settings, known.book);
  }

  /** Returns the keys of the clusters that need a reconcile. */
  async sweep(now: Date): Promise<readonly string[]> {
    const { kube, log } = this.ports;
    const { open, book } = this.known;
    let all: readonly Backup[] = [];
    const keys = await sweepRecords<Backup>(
      {
        kube,
        open: open,
        ...(log && { log }),
        listed: (found) => {
          all = found;
          book.replace(found);
        },
        expire: (store, backup) => this.expire(store, backup),
        refuse: (store, backup, problem) =>
          refuse({ store, book }, backup, "Refused", formatProblem(problem)),
      },
      now,
    );
    all.forEach((backup) => this.removals.note(backup));
    await Promise.all([this.schedules.sweep(all), this.surveys.sweep(), this.lost.look(all)]);
    return keys;
  }

  /**
   * Keeps a cluster's last successful backup and the archive's base backups, because restores depend on them.
   */
  private async expire(
    store: Pick<RecordStore<Backup>, "kube" | "log" | "now">,
    backup: Backup,
  ): Promise<void> {
    const { namespace, name } = backup.metadata;
    const { good, former } = this.known.book.of(clusterKeyOf(backup), () => true);
    if ((good ?? former)?.key === `${namespace}/${name}` || this.known.isNeeded?.(backup)) return;
    await removeBackup(store.kube, backup);
    await recordEvent(
      store,
      backup,
      "Expired",
      `Deleting the backup and its data: it expired ${backup.spec.expires ?? ""} after it finished (spec.expires).`,
    );
  }
}
