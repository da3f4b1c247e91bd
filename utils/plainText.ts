/** Line breaks, terminal commands and bidirectional overrides, with which a name could forge or hide a line. */
export const UNPRINTABLE_CHARACTERS = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Makes text that any SQL client can choose safe to print within one line. Apply colours afterwards. */
export const toPlainText = (text: string): string => text.replace(UNPRINTABLE_CHARACTERS, "�");
