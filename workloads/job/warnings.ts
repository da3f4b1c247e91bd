/** Fits a Job's warnings into its termination message. Pure. */

/** Kubernetes truncates a longer termination message, which would make the result unreadable. */
const MAX_RESULT_BYTES = 4_096;
/** The limit of the status fields in the CRDs. */
const MAX_WARNINGS = 16;
const SHORTENING_STEP = 16;

/** Shortens the longest warnings first, so that a long list of tables does not hide another warning. */
export function addWarningsToResult(result: object, all: readonly string[]): object {
  if (all.length === 0) return result;
  const shown = all.slice(0, MAX_WARNINGS - 1);
  if (shown.length < all.length) shown.push(`The Job logged ${all.length} warnings in total.`);
  for (let length = MAX_RESULT_BYTES; length > 0; length -= SHORTENING_STEP) {
    const warnings = shown.map((one) => (one.length > length ? `${one.slice(0, length)}…` : one));
    const complete = { ...result, warnings };
    if (Buffer.byteLength(JSON.stringify(complete)) <= MAX_RESULT_BYTES) return complete;
  }
  return "gtids" in result && result.gtids !== undefined
    ? addWarningsToResult({ ...result, gtids: undefined }, all)
    : result;
}
