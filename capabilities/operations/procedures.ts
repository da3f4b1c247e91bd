/** Maps each operation type to its implementation. */
import type { OperationType } from "../../api/kinds/mysqloperation";
import type { OperationProcedure } from "./decision";
import { failoverProcedure } from "./failover";
import { fenceProcedure, unfenceProcedure } from "./fence";
import { startClusterProcedure, stopClusterProcedure } from "./stopStart";
import { promoteProcedure } from "./promote";
import { reconfigureProcedure } from "./reconfigure";
import { rebuildOrReplaceProcedure } from "./replacement/procedure";
import { restartProcedure } from "./restart";
import { rotateProcedure } from "./rotate";
import { skipTransactionProcedure } from "./skipTransaction";
import { switchoverProcedure } from "./switchover";
import { upgradeProcedure } from "./upgrade";
import { dataVerificationProcedure } from "./verify";

export const OPERATION_PROCEDURES: Readonly<Record<OperationType, OperationProcedure>> = {
  switchover: switchoverProcedure,
  restart: restartProcedure,
  rebuild: rebuildOrReplaceProcedure,
  stop: stopClusterProcedure,
  start: startClusterProcedure,
  rotate: rotateProcedure,
  reconfigure: reconfigureProcedure,
  upgrade: upgradeProcedure,
  fence: fenceProcedure,
  unfence: unfenceProcedure,
  failover: failoverProcedure,
  verify: dataVerificationProcedure,
  promote: promoteProcedure,
  skip: skipTransactionProcedure,
};
