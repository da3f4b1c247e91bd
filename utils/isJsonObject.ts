/** Returns true for a JSON or YAML object, and false for arrays, null and scalars. */
export const isJsonObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);
