/**
 * Enables TLS in mysql2 (Node.js), which does not use it by default. `uri` includes this only if the account
 * requires TLS, because PyMySQL and Django read the same URI and fail on unknown parameters.
 */
export const MYSQL2_TLS_PARAMETER = `ssl=${encodeURIComponent(JSON.stringify({ rejectUnauthorized: false }))}`;
