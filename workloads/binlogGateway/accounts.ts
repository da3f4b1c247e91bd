/** Decides which user names may log in through the gateway (docs/adr/0059). Pure. */
import { isReservedAccount } from "../../api/kinds/reservedNames";

const MAX_USERNAME_CHARACTERS = 32;

/** MySQL strips quotes from a name and truncates a long one, so those could stand for another account. */
export const isUsernameAllowed = (user: string, internalUsers: readonly string[]): boolean =>
  !isReservedAccount(user) &&
  !internalUsers.includes(user) &&
  !user.startsWith("'") &&
  [...user].length <= MAX_USERNAME_CHARACTERS;
