/** Maps each operation type to its implementation. */
import type { SupportedType } from "../../api/kinds/mysqloperation";
import type { Procedure } from "./decision";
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

export const PROCEDURES: Readonly<Record<SupportedType, Procedure>> = {
  switchover,
  restart,
  rebuild,
  stop,
  start,
  rotate,
  reconfigure,
  upgrade,
  fence,
  unfence,
  failover,
  verify,
  promote,
};
