/** The operation types that have their own admission rules. */
import type { OperationType } from "../../api/kinds/mysqloperation";
import { failover } from "./failover";
import { fence, unfence } from "./fence";
import { start, stop } from "./power";
import { promote } from "./promote";
import { rebuild } from "./rebuild";
import { reconfigure } from "./reconfigure";
import { restart } from "./restart";
import { rotate } from "./rotate";
import { switchover } from "./switchover";
import { upgrade } from "./upgrade";
import { verify } from "./verify";
import type { TypeRules } from "./typeRules";

export const TYPES: Readonly<Partial<Record<OperationType, TypeRules>>> = {
  switchover,
  failover,
  restart,
  rebuild,
  stop,
  start,
  promote,
  rotate,
  reconfigure,
  upgrade,
  fence,
  unfence,
  verify,
};
