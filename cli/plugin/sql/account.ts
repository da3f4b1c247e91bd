/** Selects the MySQL account for the commands that run a client in a pod. */
import type { CommandInvocation } from "../framework/command";
import type { FlagDefinitions } from "../framework/flags";
import { SQL_SESSION_ACCOUNTS, type SqlSessionAccount } from "./session";

export const ACCOUNT_FLAG = {
  account: {
    type: "string",
    short: "u",
    valueName: "ACCOUNT",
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
): Promise<{ readonly account: SqlSessionAccount; readonly connectedCall: Call }> {
  const name = call.flags.account ?? call.globalFlags.as;
  const isInAsFlag = call.flags.account === undefined && isAccount(name);
  const globalFlags = isInAsFlag ? { ...call.globalFlags, as: undefined } : call.globalFlags;
  const connection = await call.host.connect(globalFlags, (text) => call.output.printNotice(text));
  return {
    account: isAccount(name) ? name : "app",
    connectedCall: { ...call, globalFlags, connect: async () => connection },
  };
}
