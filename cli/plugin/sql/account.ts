/** Selects the MySQL account for the commands that run a client in a pod. */
import type { CommandInvocation } from "../framework/command";
import type { FlagDefinitions } from "../framework/flags";
import { SQL_SESSION_ACCOUNTS, type SqlSessionAccount } from "./session";

export const ACCOUNT_FLAG = {
  account: {
    type: "string",
    short: "u",
    value: "ACCOUNT",
    choices: SQL_SESSION_ACCOUNTS,
    defaultText: "app",
    help: "MySQL account to log in as.",
  },
} as const satisfies FlagDefinitions;

const isAccount = (name: string | undefined): name is SqlSessionAccount =>
  (SQL_SESSION_ACCOUNTS as readonly (string | undefined)[]).includes(name);

/** Connects with adjusted flags, so that a MySQL account in --as is not impersonated in Kubernetes. */
export async function connectWithAccount<Call extends CommandInvocation<typeof ACCOUNT_FLAG>>(
  call: Call,
): Promise<{ readonly account: SqlSessionAccount; readonly connected: Call }> {
  const name = call.switches.account ?? call.common.as;
  const isInAsFlag = call.switches.account === undefined && isAccount(name);
  const common = isInAsFlag ? { ...call.common, as: undefined } : call.common;
  const connection = await call.world.connect(common, (text) => call.output.printNotice(text));
  return {
    account: isAccount(name) ? name : "app",
    connected: { ...call, common, connect: async () => connection },
  };
}
