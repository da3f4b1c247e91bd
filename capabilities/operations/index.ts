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
  admissionHandlers: { MySQLOperation: operationAdmission },
  setUp({ kube, log, clusters, hasRecordChanged }) {
    const openRecords = createUnfinishedOperationIndex(clusters.allowsNamespace);
    return {
      watches: [
        watchResource<MySQLOperation>(openRecords.kind, (operation, enqueue) => {
          if (hasRecordChanged(operation)) enqueue(openRecords.update(operation));
        }),
      ],
      reconcilers: [
        volumeRefillReconciler,
        upgradeCheckReconciler,
        createOperationReconciler({
          openRecords,
          procedures: OPERATION_PROCEDURES,
          validate: (operation, cluster) => validateOperation(operation, { cluster }),
        }),
        createReplacementReconciler(),
      ],
      backgroundReconcilers: [{ resync: (time) => sweepOperations({ kube, log, openRecords }, time) }],
    };
  },
};
