/**
 * Restores selected databases into a running cluster, from a backup or a later point in time. The entire
 * backup is restored on a scratch volume, and the selected databases are then loaded under staging names.
 * Clients see no change until the databases are swapped (swap.ts).
 */
import type { DatabasesConfig } from "../../api/wire/backups";
import { asideName } from "../../api/wire/setAside";
import type { Surroundings } from "../copy/backup";
import { PASSING, programOf, type Mysqld } from "../copy/mysqld";
import { serveCopy } from "../copy/opened";
import { paceOf } from "../copy/pace";
import { restore, type Restored } from "../copy/restore";
import { targetOf } from "../copy/target";
import { choose, DATABASES, peoplesDatabases, type Database } from "../dump/databases";
import { load } from "../dump/load";
import { dumpOf } from "../dump/read";
import { findDump, restoreDump } from "../dump/restore";
import { assertClosed, assertOurs, assertRoom, assertWritable } from "./checks";
import { discard } from "./exchange";
import { isOfFailover, onPrimary, readLogin, type Address, type Ask } from "./primary";
import { beginRecord, readRecord } from "./record";
import { setApart } from "./setApart";

/** A failover interrupts a load, which then starts again. */
const TRIES = 5;

type Brought = Pick<Restored, "path" | "gtids" | "restoredTo"> & Pick<Restored, "manifest">;

/** Loads the databases unless an earlier attempt has done so. A failure leaves no staged databases behind. */
export async function bringDatabases(config: DatabasesConfig, around: Surroundings): Promise<Brought> {
  const { id, databases } = config;
  const address = await readLogin(config.login, { signal: around.signal, clients: config.clients });
  const loaded = await onPrimary(address, async (ask) => {
    await assertWritable(ask, databases);
    await assertClosed(ask, databases);
    await assertOurs(ask, databases);
    const found = await readRecord(ask, id);
    // A killed Job may have loaded tables of an older backup or position, which this load would not replace.
    if (!found) await discard(ask, id);
    return found?.record;
  });
  const brought = await restoreWhole(config, around);
  // The newest backup or position may have moved on since an earlier Job loaded the databases.
  if (loaded) return { ...(loaded.origin ?? brought), manifest: brought.manifest };
  const program = programOf(config, around.signal);
  const options = { ...brought.manifest.options, ...PASSING, max_allowed_packet: "1G" };
  const { server } = await serveCopy(program, targetOf(config).datadir, options);
  try {
    await loadBeside(server, address, { config, around, brought });
  } finally {
    await server.kill();
  }
  return brought;
}

/** A logical backup is also restored in full, because its views may depend on other databases. */
async function restoreWhole(config: DatabasesConfig, around: Surroundings): Promise<Brought> {
  const found = await findDump(config, around);
  if (!found) return restore(config, around);
  const { gtids } = await restoreDump(found, config, around);
  return { path: found.path, gtids, manifest: { ...found.manifest, format: 1 } };
}

interface Loading {
  readonly config: DatabasesConfig;
  readonly around: Surroundings;
  readonly brought: Brought;
}

async function loadBeside(
  server: Mysqld,
  address: Address,
  { config, around, brought }: Loading,
): Promise<void> {
  const { id, room, bytesPerSecond, clients } = config;
  const { progress, signal } = around;
  const chosen = await chosenOf(server, config.databases);
  const names = chosen.map(({ name }) => name);
  const bytes = chosen.reduce((sum, one) => sum + one.bytes, 0);
  assertRoom(bytes, room);
  const objects = await server.inOneSession((ask) => setApart(ask, id, names));
  const { path, gtids, restoredTo } = brought;
  const record = { ...objects, origin: { path, gtids, restoredTo } };
  const beside = names.map((name) => asideName(id, "restored", name));
  const pace = paceOf(bytesPerSecond, signal);
  const statements = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of dumpOf({ server, signal, clients }, beside)) {
      await pace(chunk.length);
      progress.add(chunk.length);
      yield chunk;
    }
  };
  const isRecorded = async (ask: Ask): Promise<boolean> => (await readRecord(ask, id)) !== undefined;
  for (let tries = 1; ; tries += 1) {
    progress.phase("loading", bytes);
    try {
      // This waits for a primary, so that a failover does not use up all attempts immediately. The record
      // shows that the load is complete, so nothing may be loaded again or dropped once it exists.
      if (await onPrimary(address, isRecorded)) return;
      await load(address, statements());
      return await onPrimary(address, (ask) => beginRecord(ask, id, record));
    } catch (error) {
      if (!signal.aborted && tries < TRIES && isOfFailover(error)) continue;
      await onPrimary({ ...address, signal: AbortSignal.timeout(CLEAR_MS) }, async (ask) => {
        if (!(await isRecorded(ask))) await discard(ask, id);
      }).catch(() => undefined);
      signal.throwIfAborted();
      throw error;
    }
  }
}

/** Limits the removal of a failed load, because the pod may be terminating. */
const CLEAR_MS = 8_000;

async function chosenOf(
  server: Pick<Mysqld, "query">,
  wanted: readonly string[],
): Promise<readonly Database[]> {
  const [row] = await server.query("SELECT @@lower_case_table_names <> 0 ignored");
  const all = peoplesDatabases(await server.query(DATABASES));
  return choose(all, wanted, { ignoresCase: Number(row?.["ignored"]) === 1 });
}
