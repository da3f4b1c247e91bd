/** Tries every password of a history's users at the second site, and compares the outcome with the model. */
import type { LoopbackInstance } from "../kit/process/cluster";
import { waitFor } from "../kit/waits";
import { readShownRights, tryLogin, type ClientCertificate } from "./client";
import { getPermissions, logIn, onDirectConnection, type Login } from "./model/expectations";
import { findByName, type State, type User } from "./model/state";
import { CLIENT_ADDRESSES } from "./model/steps";

export interface ExpectedAccounts {
  readonly state: State;
  /** The text of each user's passwords, by the model's number. */
  readonly users: readonly { readonly name: string; readonly passwords: ReadonlyMap<number, string> }[];
}

interface SecondSite {
  readonly primary: LoopbackInstance;
  readonly certificate: ClientCertificate;
  /** The site has older manifests, which may deny access but must not add any. */
  readonly mayLack: boolean;
}

export async function checkSecondSiteAccess(
  { state, users }: ExpectedAccounts,
  site: SecondSite,
): Promise<void> {
  await waitFor("the accounts at the second site", { deadlineMs: 45_000, intervalMs: 1_000 }, async () => {
    const problems: string[] = [];
    for (const user of state.users)
      for (const [password, text] of findByName(users, user.name).passwords)
        for (const address of CLIENT_ADDRESSES) {
          const login = { address, password, transport: user.require };
          const problem = await checkLogin(state, user, { ...login, text }, site);
          problems.push(
            ...(problem ? [`${user.name} from ${address} (password ${password}) ${problem}`] : []),
          );
        }
    return problems.slice(0, 8).join("\n") || { value: true };
  });
}

async function checkLogin(
  state: State,
  user: User,
  login: Login & { readonly text: string },
  { primary, certificate, mayLack }: SecondSite,
): Promise<string | undefined> {
  const account = logIn(user, login);
  const client = await tryLogin(primary, { ...login, user: user.name, password: login.text }, certificate);
  if (typeof client === "string") return account && !mayLack ? `cannot log in: ${client}` : undefined;
  const shown = await readShownRights(client, state).catch(String);
  client.connection.destroy();
  if (!account) return "can log in";
  if (typeof shown === "string") return `failed: ${shown}`;
  const { required, possible } = onDirectConnection(getPermissions(state, user, account));
  const excess = [...shown].filter((right) => !possible.has(right));
  const lacking = mayLack ? [] : [...required].filter((right) => !shown.has(right));
  if (excess.length > 0) return `has ${excess.slice(0, 4).join(", ")}`;
  return lacking.length > 0 ? `lacks ${lacking.slice(0, 4).join(", ")}` : undefined;
}
