/** Stands for an option's value from a Secret in the status and in the configuration of Jobs. */
export const HIDDEN_VALUE = "<secret>";

export const isHiddenValue = (value: string): boolean => value.startsWith(HIDDEN_VALUE);
