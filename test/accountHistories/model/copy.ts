/** What a new cluster holds once the backup has been restored into it, and manifests have been applied. */
import { findByName, type State } from "./state";
import { applyEvent } from "./transitions";

/** `applied` has the names of the users and databases whose current manifests the new cluster has. */
export function buildCopyState(source: State, applied: ReadonlySet<string>): State {
  const state = structuredClone(source);
  const { backup } = state;
  if (!backup) throw new Error("the history has no backup");
  state.data = backup.data;
  for (const database of state.databases) if (!applied.has(database.name)) delete database.spec;
  for (const user of state.users) {
    user.accounts = findByName(backup.users, user.name).accounts;
    user.passwords = [];
    // An account without a manifest cannot log in, but stays a role with the privileges from the backup.
    user.isRetained = !applied.has(user.name);
    if (user.isRetained) delete user.spec;
  }
  // This event only brings MySQL in line with the resources.
  return applyEvent(state, "switchover");
}
