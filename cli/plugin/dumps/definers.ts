/** Decides as which account each imported view and stored program runs, and describes the outcome. Pure. */
import { splitAccountName } from "../../../api/mysql/accountName";
import { quoteAccountText, quoteIdentifier } from "../../../api/mysql/quote";
import { groupByKey } from "../../../utils/groupBy";
import { CliError } from "../framework/errors";
import { formatObject, type ImportContext } from "./destination";
import type { DumpObject } from "./effects";

export const keepsDefiner = (
  { server, effects }: ImportContext,
  definer: string | undefined,
): definer is string =>
  definer !== undefined &&
  server.accounts !== undefined &&
  (server.accounts.get(definer) ?? effects.createdAccounts.has(definer));

/** @throws CliError if the import would stop at a definer's missing privileges */
export function describeDefiners(context: ImportContext): string[] {
  const objects = [...context.effects.objects.values()].filter(({ runsAsInvoker }) => !runsAsInvoker);
  return [...groupByKey(objects, ({ definer }) => definer)].flatMap(([definer, owned]) => {
    const runner = keepsDefiner(context, definer) ? definer : context.server.account;
    if (splitAccountName(runner).user !== splitAccountName(context.server.account).user)
      return describeMissingPrivileges(context, runner, owned);
    const isRoot = context.server.applicationDatabase === undefined;
    if (!isRoot && (definer ?? runner) === runner) return [];
    const reason = definer === runner ? "the dump names that definer" : explainReplacement(context, definer);
    return [
      `These objects will run with the privileges of ${runner}, because ${reason}: ${formatObjects(context, owned)}.`,
    ];
  });
}

function explainReplacement({ server }: ImportContext, definer: string | undefined): string {
  if (definer === undefined) return "the dump names no definer for them";
  if (server.accounts)
    return `their definer ${definer} ${server.accounts.has(definer) ? "is a system account" : "does not exist"}`;
  return server.applicationDatabase === undefined
    ? `root cannot keep their definer ${definer} until the cluster's agents are updated (spec.update.agent: now)`
    : `only --account=root can keep their definer ${definer}`;
}

/** An import grants nothing, because a copy's new name may be meant to keep the definer out. */
function describeMissingPrivileges(
  context: ImportContext,
  definer: string,
  objects: readonly DumpObject[],
): string[] {
  return [...groupByKey(objects, ({ db }) => context.names.resolve(db))].flatMap(([db, inDatabase]) => {
    if (
      context.unprivilegedAccounts.get(db)?.has(definer) !== true ||
      context.effects.grantLine !== undefined
    )
      return [];
    const pattern = context.server.options["partial_revokes"] === "ON" ? db : db.replace(/[_%\\]/g, "\\$&");
    const problem = `definer ${definer} has no privileges on the database ${db}`;
    const remedy = `Grant them as root, for example with GRANT ALL ON ${quoteIdentifier(pattern)}.* TO ${quoteAccountText(definer)}`;
    const used = inDatabase.filter(({ isUsed }) => isUsed);
    if (used.length > 0)
      throw new CliError(`the dump uses ${formatObjects(context, used)}, whose ${problem}. ${remedy}`);
    return [
      `The ${problem}. ${remedy}. Until then, these objects fail: ${formatObjects(context, inDatabase)}.`,
    ];
  });
}

const formatObjects = ({ names }: ImportContext, objects: readonly DumpObject[]): string =>
  objects.map((object) => formatObject(names, object)).join(", ");
