import { ACT, carryOut } from "../acts/act";
import { backupOf, backupProgress, checkStore } from "../acts/backups";
import { deletion } from "../acts/names";
import { clusterNamed } from "../frame/clusters";
import { Failure, misused } from "../frame/failure";
import { verb } from "../frame/verb";

export const backup = verb({
  name: "backup",
  help: "Back a cluster up now",
  words: [{ name: "CLUSTER", optional: true }],
  switches: {
    store: { type: "string", value: "NAME", help: "one of spec.backup.stores; the first if absent" },
    dump: { type: "boolean", help: "SQL statements, by database, instead of a copy of the files" },
    snapshot: { type: "boolean", help: "a VolumeSnapshot instead of a copy of the files" },
    database: { type: "string", value: "NAME", multiple: true, help: "only this one; a dump" },
    expires: {
      type: "string",
      value: "TIME",
      help: "deleted so long after its end, as 30d; never if absent",
    },
    wait: { type: "boolean", help: "follow it to its end, which it does unless --no-wait is given" },
    ...ACT,
  },
  more: `
kubectl porpoise backup shop
kubectl porpoise backup shop --snapshot
kubectl porpoise backup shop --database=orders --expires=30d`,
  async run(call) {
    const { store, dump, snapshot, database, expires, wait, "no-wait": noWait } = call.switches;
    if (wait && noWait) throw misused("--wait and --no-wait exclude each other");
    const isDump = dump || database.length > 0;
    if (snapshot && isDump)
      throw misused("--snapshot covers the whole volume, and excludes --dump and --database");
    const cluster = await clusterNamed(call, call.words[0]);
    const problem = checkStore(cluster, store);
    if (problem !== undefined) {
      // A script may generate a manifest, or queue a backup with --no-wait, before it configures the store.
      const dryRun = call.switches["dry-run"];
      if (dryRun ? dryRun === "server" : !noWait) throw new Failure(problem);
      call.output.note(`warning: ${problem}`);
    }
    const details = {
      ...(store !== undefined && { store }),
      ...(snapshot && { method: "snapshot" as const }),
      ...(isDump && { method: "dump" as const }),
      ...(database.length > 0 && { databases: database }),
      ...(expires !== undefined && { expires }),
    };
    const object = backupOf(cluster, details, call.world.nowMs());
    const cancel = deletion(object.kind, object.metadata);
    return carryOut(call, { object, progressOf: backupProgress, cancel });
  },
});
