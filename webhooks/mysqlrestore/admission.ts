/** Admission handlers for MySQLRestore. */
import { favoursOfRestore } from "../../api/mysql/guests";
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import type { Problem } from "../../api/kinds/problem";
import { admissionOf, type Change, type Rule } from "../common/admission";
import {
  admittedOnly,
  adviseCluster,
  adviseStore,
  readCluster,
  validateAdmitted,
  waitsFor,
} from "../common/cluster";
import { validateGuest } from "../common/guests";
import type { RestoreFacts } from "./facts";
import { adviseOrigin, planDeletion, planExchange, planRestore } from "./plan";
import {
  validateDatabases,
  validateConclude,
  validateConfirm,
  validateFollowed,
  validateTime,
  validateVolumes,
} from "./restore";

function hasBegun({ status }: MySQLRestore): boolean {
  return status?.phase !== undefined && status.phase !== "Pending";
}

type Restored = Change<MySQLRestore, RestoreFacts>;

/** Messages are shown in this order. */
export const RULES: readonly Rule<MySQLRestore, RestoreFacts>[] = [
  validateAdmitted,
  validateGuest(favoursOfRestore, hasBegun),
  validateConfirm,
  validateVolumes,
  validateFollowed,
  validateTime,
  validateConclude,
  adviseCluster,
  adviseSource,
  adviseOrigin,
  validateDatabases,
];

/** Runs the rules, and adds the plan if there are no errors. */
function review(change: Restored): readonly Problem[] {
  const found = RULES.flatMap((rule) => rule(change));
  const isRefused = found.some(({ severity }) => severity === "error");
  return isRefused ? found : [...found, ...planExchange(change), ...planRestore(change)];
}

/** The controller calls this to validate the restore again before it starts. */
export function validateRestore(next: MySQLRestore, cluster: RestoreFacts["cluster"]): Problem[] {
  const change = { next, facts: { cluster } };
  const refused = validateAdmitted(change);
  return refused.length > 0 ? refused : RULES.flatMap((rule) => rule(change));
}

function adviseSource({ next, facts }: Restored): Problem[] {
  const { backup, store, followed } = next.spec;
  if (followed === true) return [];
  if (backup !== undefined)
    return facts.backup === null ? [waitsFor(["spec", "backup"], `MySQLBackup ${backup}`)] : [];
  return adviseStore(next, { path: ["spec", "store"], name: store }, facts.cluster);
}

export const admission = admissionOf(
  admittedOnly<MySQLRestore, RestoreFacts>({
    hasFinalizer: true,
    isAct: true,
    rules: [review],
    readFacts: async ({ next }, reader) => {
      const { backup: name } = next.spec;
      const [cluster, backup] = await Promise.all([
        readCluster(next, reader),
        name === undefined ? undefined : reader.get("MySQLBackup", next.metadata.namespace, name),
      ]);
      return { cluster, backup } as RestoreFacts;
    },
    deletion: (restore) => Promise.resolve(planDeletion(restore)),
  }),
);
