/** Returns a number with its noun in the singular or the plural: "1 replica", "2 replicas". */
export function formatCount(count: number | bigint, singular: string, plural = `${singular}s`): string {
  return `${count} ${Number(count) === 1 ? singular : plural}`;
}
