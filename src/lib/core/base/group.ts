/** `Map.groupBy`, with a type which says that no group is empty. */
export const groupBy = <T, K>(items: Iterable<T>, toKey: (item: T) => K) =>
  Map.groupBy(items, toKey) as Map<K, [T, ...T[]]>
