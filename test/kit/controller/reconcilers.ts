/** The controller's reconcilers, with state that a test controls and a check of their declared data flow. */
import type { ArchiveProgressCache } from "../../../capabilities/backup/archive/progressCache";
import { createArchiveReconciler } from "../../../capabilities/backup/archive/reconciler";
import type { BackupReconcilerDependencies } from "../../../capabilities/backup/backups/kind";
import { createBackupReconciler } from "../../../capabilities/backup/backups/reconciler";
import type { RestoreReconcilerDependencies } from "../../../capabilities/backup/restores/kind";
import {
  createDataSwapReconciler,
  createRestoreReconciler,
} from "../../../capabilities/backup/restores/reconciler";
import { createOperationReconciler } from "../../../capabilities/operations/reconciler";
import type { OperationDependencies } from "../../../capabilities/operations/store";
import type { ReadPoolCache } from "../../../capabilities/scaling/pools/readPoolCache";
import { createReadPoolReconciler } from "../../../capabilities/scaling/pools/reconciler";
import { describeReconcilers } from "../../../capabilities/permissions";
import type { Reconciler } from "../../../capabilities/core/reconciler/reconciler";
import {
  RECONCILER_DEPENDENCIES,
  type ReconcilerName,
} from "../../../capabilities/core/reconciler/reconcilerOrder";
import {
  createAccountAccessReconciler,
  type ClusterAccountRegistry,
} from "../../../capabilities/accounts/users/reconciler";

interface ReconcilerState {
  readonly operations?: OperationDependencies;
  readonly backups?: BackupReconcilerDependencies;
  readonly archives?: ArchiveProgressCache;
  readonly restores?: RestoreReconcilerDependencies;
  readonly pools?: ReadPoolCache;
  readonly accountRegistry?: ClusterAccountRegistry;
}

/** Returns the reconcilers in execution order, without those that need state which the test has not given. */
export function createTestReconcilers(state: ReconcilerState = {}): readonly Reconciler[] {
  const { operations, backups, archives, restores, pools, accountRegistry } = state;
  const overrides: Partial<Record<ReconcilerName, Reconciler>> = {
    operations: operations && createOperationReconciler(operations),
    backups: backups && createBackupReconciler(backups),
    archive: createArchiveReconciler(archives),
    exchange: restores && createDataSwapReconciler(restores),
    restores: restores && createRestoreReconciler(restores),
    pools: pools && createReadPoolReconciler(pools),
    declared: accountRegistry && createAccountAccessReconciler(accountRegistry),
  };
  return describeReconcilers()
    .flatMap((reconciler) => (reconciler.name in overrides ? (overrides[reconciler.name] ?? []) : reconciler))
    .map(enforceDeclaredDataFlow);
}

/** Makes a reconciler fail if it reads or returns a field of `Observed` that it has not declared. */
export function enforceDeclaredDataFlow(reconciler: Reconciler): Reconciler {
  const { reads = [], writes = [] } = RECONCILER_DEPENDENCIES[reconciler.name];
  const listUndeclared = (data: object, declared: readonly string[]) =>
    Object.keys(data).filter((field) => field !== "foreignObjects" && !declared.includes(field));
  const fail = (access: string, field: string): never => {
    throw new Error(`reconciler ${reconciler.name} ${access} ${field}; declare it in reconcilerOrder.ts`);
  };
  return {
    ...reconciler,
    async reconcile(context) {
      const observed = { ...context.observed };
      for (const field of listUndeclared(observed, reads))
        Object.defineProperty(observed, field, { enumerable: false, get: () => fail("reads", field) });
      const result = await reconciler.reconcile({ ...context, observed });
      for (const field of listUndeclared(result, writes)) fail("writes", field);
      return result;
    },
  };
}
