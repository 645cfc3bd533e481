/** Maximum number of names or field numbers in an error or warning. */
export const MAX_LISTED = 10

export function listFirst(items: (string | number)[]): string {
  return items.length > MAX_LISTED
    ? `${items.slice(0, MAX_LISTED).join(', ')}, …`
    : items.join(', ')
}
