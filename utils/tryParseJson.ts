/**
 * Returns undefined for invalid JSON. JavaScript's own error would quote the text, and so could leak a file
 * that an attacker substituted for the expected one.
 */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
