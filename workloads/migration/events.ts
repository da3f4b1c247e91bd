/** Keeps events from running in the cluster that would not have run on the source. Pure. */
import { tokeniseSql } from "../../api/mysql/sqlTokens";
import type { ExternalObjectDefinition } from "./schema";

/** `enablesScheduler` means that the event scheduler runs in the cluster, but not on the source. */
export function disableUnsafeEvents(
  programs: readonly ExternalObjectDefinition[],
  { enablesScheduler }: { readonly enablesScheduler: boolean },
): { readonly programs: readonly ExternalObjectDefinition[]; readonly notes: readonly string[] } {
  const notes: string[] = [];
  const disable = (event: ExternalObjectDefinition): ExternalObjectDefinition => {
    // SHOW CREATE EVENT prints: ON SCHEDULE {AT | EVERY} … ON COMPLETION [NOT] PRESERVE status
    const text = event.definition.toString("latin1");
    const tokens = [...tokeniseSql(text)];
    const at = tokens.findIndex((token) => token.text === "PRESERVE");
    const [before, status] = [tokens.slice(0, at).map((token) => token.text), tokens[at + 1]];
    // The source replicates the removal of a one-time event that has run, but not the fact that a preserved one has.
    const mayRunTwice = before.includes("AT") && !before.includes("NOT");
    if (status?.text !== "ENABLE" || !(enablesScheduler || mayRunTwice)) return event;
    const reason = enablesScheduler
      ? "the source's event scheduler is off"
      : "it may run on the source before the cutover, and would then run again";
    notes.push(
      `The event ${event.db}.${event.name} is copied as disabled, because ${reason}. If it is to run in the cluster, enable it with ALTER EVENT after the cutover.`,
    );
    const definition = `${text.slice(0, status.start)}DISABLE${text.slice(status.end)}`;
    return { ...event, definition: Buffer.from(definition, "latin1") };
  };
  return { programs: programs.map((one) => (one.kind === "EVENT" ? disable(one) : one)), notes };
}
