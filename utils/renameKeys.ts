/** Renames the keys that `newNames` lists, and keeps the others and the order of all. */
export const renameKeys = (
  fields: object,
  newNames: Readonly<Record<string, string>>,
): Readonly<Record<string, unknown>> =>
  Object.fromEntries(Object.entries(fields).map(([key, value]) => [newNames[key] ?? key, value]));
