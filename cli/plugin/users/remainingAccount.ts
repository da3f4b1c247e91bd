/** Describes what MySQL still has of an account after its MySQLUser was deleted. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { quoteString } from "../../../api/mysql/quote";
import type { CommandInvocation } from "../framework/command";
import { formatObjectTable, listDefinedObjects } from "./definedObjects";
import { withRootSession } from "./rootSession";

/** Returns no lines if the account has been dropped. */
export const describeRemainingAccount = (
  call: Pick<CommandInvocation, "globalFlags" | "connect">,
  cluster: MySQLCluster,
  user: string,
): Promise<string[]> =>
  withRootSession(call, cluster, async (session) => {
    const hosts = await session.query(
      `SELECT CONCAT(user, '@', host) account, account_locked locked FROM mysql.user WHERE user = ${quoteString(user)}`,
    );
    if (hosts.length === 0) return [];
    const objects = await listDefinedObjects(session, [user]);
    if (objects.length === 0 || hosts.some(({ locked }) => locked !== "Y"))
      return [`MySQL still has ${hosts.map(({ account }) => account).join(", ")}.`];
    const { name, namespace } = cluster.metadata;
    return [
      `The account ${user} stays in MySQL, locked, because it defines these objects:`,
      ...formatObjectTable(objects),
      "It is dropped once you drop them, or reassign them with:",
      `  kubectl porpoise users reassign ${user} --to=ACCOUNT --on=${name} -n ${namespace}`,
    ];
  });
