import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { operationAdmission } from "../../webhooks/mysqloperation/admission";
import { validateOperation } from "../../webhooks/mysqloperation/validate";
import type { CapabilityDefinition } from "../capability";
import { watchResource } from "../watching";
import { volumeRefillReconciler } from "./volumeRefill";
import { OPERATION_PROCEDURES } from "./procedures";
import { createOperationReconciler, createUnfinishedOperationIndex, sweepOperations } from "./reconciler";
import { createReplacementReconciler } from "./replacement/reconciler";
import { upgradeCheckReconciler } from "./upgradeCheck";

export const operationsCapability: CapabilityDefinition = {
  name: "operations",
  description: "Runs one-off operations such as switchovers, restarts and upgrades",
  admits: { MySQLOperation: operationAdmission },
  setUp({ kube, log, clusters, hasRecordChanged }) {
    const open = createUnfinishedOperationIndex(clusters.allowsNamespace);
    return {
      watches: [
        watchResource<MySQLOperation>(open.kind, (operation, enqueue) => {
          if (hasRecordChanged(operation)) enqueue(open.update(operation));
        }),
      ],
      reconcilers: [
        volumeRefillReconciler,
        upgradeCheckReconciler,
        createOperationReconciler({
          open,
          procedures: OPERATION_PROCEDURES,
          rules: (operation, cluster) => validateOperation(operation, { cluster }),
        }),
        createReplacementReconciler(),
      ],
      background: [{ resync: (time) => sweepOperations({ kube, log, open }, time) }],
    };
  },
};
