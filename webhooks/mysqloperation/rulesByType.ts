import type { OperationType } from "../../api/kinds/mysqloperation";
import { failoverRules } from "./failover";
import { fenceRules, unfenceRules } from "./fence";
import { startOperationRules, stopOperationRules } from "./stopStart";
import { promotionRules } from "./promote";
import { rebuildRules } from "./rebuild";
import { reconfigureRules } from "./reconfigure";
import { restartOperationRules } from "./restart";
import { rotateOperationRules } from "./rotate";
import { skipTransactionRules } from "./skipTransaction";
import { switchoverRules } from "./switchover";
import { upgradeOperationRules } from "./upgrade";
import { verifyOperationRules } from "./verify";
import type { OperationTypeRules } from "./typeRules";

export const RULES_BY_OPERATION_TYPE: Readonly<Partial<Record<OperationType, OperationTypeRules>>> = {
  switchover: switchoverRules,
  failover: failoverRules,
  restart: restartOperationRules,
  rebuild: rebuildRules,
  stop: stopOperationRules,
  start: startOperationRules,
  promote: promotionRules,
  rotate: rotateOperationRules,
  reconfigure: reconfigureRules,
  upgrade: upgradeOperationRules,
  fence: fenceRules,
  unfence: unfenceRules,
  verify: verifyOperationRules,
  skip: skipTransactionRules,
};
