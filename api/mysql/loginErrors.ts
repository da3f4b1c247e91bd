/**
 * The errors for a login to an account that does not exist. MySQL hides its absence behind a random authentication
 * plugin. If 8.4 picks the disabled mysql_native_password, it reports 1524 (plugin not loaded) instead of 1045.
 */
export const UNKNOWN_ACCOUNT_ERRORS: readonly unknown[] = [1045, 1524];
