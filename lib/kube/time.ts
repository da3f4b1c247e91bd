/** Formats a time to the second, as Kubernetes does. */
export function formatRfc3339(time: Date): string {
  return time.toISOString().replace(/\.\d+Z$/, "Z");
}
