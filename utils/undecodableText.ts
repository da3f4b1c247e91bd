/**
 * Checks the result of `legacyHookDecode`, which replaces invalid bytes with U+FFFD. UTF-16 without a byte order
 * mark decodes to NUL characters.
 */
export const isUndecodableText = (text: string): boolean => text.includes("\uFFFD") || text.includes("\0");

/** Follows the name of the file in a message. */
export const UNDECODABLE_TEXT_PROBLEM = "is neither UTF-8 nor UTF-16 with a byte order mark";
