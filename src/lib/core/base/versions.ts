/** The numbers of `2.10.27`, `v2.10.27` or a Debian version such as `2.10.27-1+b2`. */
export const parseVersion = (version: string): number[] =>
  (/^v?(\d+(?:\.\d+)*)/.exec(version)?.[1] ?? '').split('.').map(Number)

/** Orders versions for Array.sort: 2.9.10 comes before 2.10.1. */
export function compareVersions(a: string, b: string): number {
  const left = parseVersion(a)
  const right = parseVersion(b)
  for (let i = 0; i < Math.max(left.length, right.length); i++) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0)
    if (difference) return difference
  }
  return 0
}
