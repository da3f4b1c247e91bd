/**
 * Matches MySQL wildcard patterns, as used in grants, account hosts and LIKE: % matches any text, _ matches
 * one character, and a backslash escapes the next character. Patterns come from users, so a backtracking
 * regular expression is unsafe. This takes at most as many steps as the product of the two lengths. Pure.
 */

const ANY = 0;
const ONE = 1;
type Token = string | typeof ANY | typeof ONE;

/** The comparison is case-sensitive. */
export const matchesLikePattern = (pattern: string, name: string): boolean =>
  covers(tokenise(pattern), [...name]);

/**
 * Returns true if every name that matches `narrow` also matches `wide`. It can give a false negative if _ is
 * next to %.
 */
export const likePatternIncludes = (wide: string, narrow: string): boolean =>
  covers(tokenise(wide), tokenise(narrow));

/** Returns the number of characters before the first wildcard, or undefined if there is no wildcard. */
export function measureLiteralPrefix(pattern: string): number | undefined {
  const at = tokenise(pattern).findIndex((token) => typeof token !== "string");
  return at < 0 ? undefined : at;
}

/** Comparing grants tokenises the same few patterns repeatedly. */
const tokenCache = new Map<string, readonly Token[]>();
const MAX_CACHED_PATTERNS = 256;

function tokenise(pattern: string): readonly Token[] {
  const found = tokenCache.get(pattern);
  if (found) return found;
  if (tokenCache.size >= MAX_CACHED_PATTERNS) tokenCache.clear();
  const tokens = parse(pattern);
  tokenCache.set(pattern, tokens);
  return tokens;
}

/** A trailing backslash is literal. */
function parse(pattern: string): readonly Token[] {
  const tokens: Token[] = [];
  const letters = [...pattern];
  for (let at = 0; at < letters.length; at += 1) {
    const letter = letters[at] ?? "";
    const next = letters[at + 1];
    if (letter === "\\" && next !== undefined) {
      tokens.push(next);
      at += 1;
    } else tokens.push(letter === "%" ? ANY : letter === "_" ? ONE : letter);
  }
  return tokens;
}

const accepts = (one: Token | undefined, other: Token | undefined): boolean =>
  one === ONE ? other !== ANY : one === other;

/** Backtracks only to the most recent %, because what an earlier % matched never needs to change. */
function covers(wide: readonly Token[], narrow: readonly Token[]): boolean {
  let patternIndex = 0;
  let inputIndex = 0;
  let last: { readonly patternIndex: number; readonly inputIndex: number } | undefined;
  while (inputIndex < narrow.length) {
    if (patternIndex < wide.length && wide[patternIndex] === ANY) {
      patternIndex += 1;
      last = { patternIndex, inputIndex };
    } else if (patternIndex < wide.length && accepts(wide[patternIndex], narrow[inputIndex])) {
      patternIndex += 1;
      inputIndex += 1;
    } else if (last) {
      last = { patternIndex: last.patternIndex, inputIndex: last.inputIndex + 1 };
      ({ patternIndex, inputIndex } = last);
    } else return false;
  }
  return wide.slice(patternIndex).every((token) => token === ANY);
}
