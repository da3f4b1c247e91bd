/** Gives the databases on the scratch server the names under which they will be staged in the cluster. */
import { asideName } from "../../api/wire/setAside";
import { settleEvents } from "../dump/events";
import { assertClosed } from "./checks";
import { movesOf, tablesIn } from "./moves";
import type { Ask } from "./primary";
import { named, programsIn, removalOf, SESSION } from "./programs";
import type { BroughtDatabases } from "./record";
import { schemaObjectsOf } from "./schemaObjects";

/**
 * Renaming on a server also updates the foreign keys between the databases, which editing a dump could not do
 * reliably.
 * @returns the databases' schema objects
 */
export async function setApart(ask: Ask, id: string, names: readonly string[]): Promise<BroughtDatabases> {
  await ask(SESSION);
  await assertClosed(ask, names);
  await settleEvents(ask);
  const rows = await ask(programsIn(names));
  const restored = { ...(await schemaObjectsOf(ask, names, rows)), grants: [] };
  for (const program of restored.programs) if (program.kind === "TRIGGER") await ask(removalOf(program));
  for (const { name, charset, collation } of restored.databases)
    await ask(
      `CREATE DATABASE ${named(asideName(id, "restored", name))} CHARACTER SET ${charset} COLLATE ${collation}`,
    );
  // The renames are those of a revert, which moves the live tables to the "restored" names.
  const leaving = { id, take: "former" } as const;
  const { renames } = movesOf(await ask(tablesIn(leaving, names)), leaving, names);
  if (renames.length > 0) await ask(`RENAME TABLE ${renames.join(", ")}`);
  return { names, restored };
}
