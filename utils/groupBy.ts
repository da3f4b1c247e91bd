/** Groups items by a key. Both functions keep the order of the items. */
export function groupByKey<T, K>(items: Iterable<T>, getKey: (item: T) => K): Map<K, [T, ...T[]]> {
  const groups = new Map<K, [T, ...T[]]>();
  for (const item of items) {
    const key = getKey(item);
    const group = groups.get(key);
    if (group) group.push(item);
    else groups.set(key, [item]);
  }
  return groups;
}

export function groupBy<T>(items: Iterable<T>, getKey: (item: T) => unknown): [T, ...T[]][] {
  return [...groupByKey(items, getKey).values()];
}
