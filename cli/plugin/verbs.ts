/** The plugin's commands, in the order in which the help lists them. */
import type { Verb } from "./frame/verb";
import { backup } from "./verbs/backup";
import { cancel } from "./verbs/cancel";
import { complete, completion } from "./verbs/completion";
import { console } from "./verbs/console";
import { create } from "./verbs/create";
import { explain } from "./verbs/explain";
import { failover } from "./verbs/failover";
import { fence, unfence } from "./verbs/fence";
import { help } from "./verbs/help";
import { logs } from "./verbs/logs";
import { link } from "./verbs/link";
import { promote } from "./verbs/promote";
import { rebuild } from "./verbs/rebuild";
import { reconfigure } from "./verbs/reconfigure";
import { recover } from "./verbs/recover";
import { report } from "./verbs/report";
import { restart } from "./verbs/restart";
import { restore } from "./verbs/restore";
import { sql } from "./verbs/sql";
import { start } from "./verbs/start";
import { status } from "./verbs/status";
import { stop } from "./verbs/stop";
import { switchover } from "./verbs/switchover";
import { toolbox } from "./verbs/toolbox";
import { top } from "./verbs/top";
import { upgrade } from "./verbs/upgrade";
import { users } from "./verbs/users";
import { verify } from "./verbs/verify";
import { version } from "./verbs/version";

const LOOKING: readonly Verb[] = [status, sql, top, logs, report, explain, console];
const ACTING: readonly Verb[] = [
  ...[
    create,
    switchover,
    restart,
    reconfigure,
    upgrade,
    stop,
    start,
    rebuild,
    fence,
    unfence,
    verify,
    failover,
    recover,
    promote,
    link,
    cancel,
  ],
  ...[backup, restore, users, toolbox],
];

export const VERBS: readonly Verb[] = [...LOOKING, ...ACTING, version, completion, help, complete];
