/** Reads what a MySQLRestore tells its user about the data. */
import type { MySQLRestore } from "../../../../api/kinds/mysqlrestore";
import type { KubeObject } from "../../../../lib/kube/objects";
import type { Report } from "./ledger";

export interface Event extends KubeObject {
  readonly reason: string;
  readonly message: string;
  readonly involvedObject: { readonly kind: string; readonly name: string };
}

/** A MySQLRestore, MySQLBackup or MySQLOperation. */
export interface Task extends KubeObject {
  readonly status?: Pick<NonNullable<MySQLRestore["status"]>, "conditions"> & { readonly phase?: string };
}

export const isFinished = ({ status }: Task): boolean =>
  ["Succeeded", "Accepted", "Reverted", "Failed", "Cancelled"].includes(status?.phase ?? "");

export const readMessage = ({ status }: Task): string =>
  status?.conditions?.find(({ type }) => type === "Complete")?.message ?? "";

/** A deleted restore can only report in an event, so the model reads sentences, as the user would. */
const SENTENCES: readonly (readonly [RegExp, Report])[] = [
  [/data is in use only if table \S+ exists/, "toBeLookedUp"],
  [/data is unchanged|No data swap was committed/, "unchanged"],
  [/serving the pre-restore data again|pre-restore data is in use|^Reverted /, "reverted"],
  [/serving the restored data|restored data is in use|^Restored /, "restored"],
];

export const parseReport = (message: string): Report | undefined =>
  SENTENCES.find(([pattern]) => pattern.test(message))?.[1];
