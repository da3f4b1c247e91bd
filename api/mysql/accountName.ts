/** Splits `user@host` at the last @, because the user name may itself contain one. */
export function splitAccountName(account: string): { readonly user: string; readonly host: string } {
  const at = account.lastIndexOf("@");
  return { user: account.slice(0, at), host: account.slice(at + 1) };
}
