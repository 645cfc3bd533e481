import {compareVersions} from '#core/base/versions.ts'

const seriesOf = (version: string) => version.split('.').slice(0, 2).join('.')

/**
 * Whether a running server has a fix that was released in several series.
 *
 * @param releases the first release with the fix in each series, the newest last
 */
export function hasFix(server: {log(): string}, releases: string[]): boolean {
  const version = /Version: +(\S+)/.exec(server.log())![1]!
  const first = releases.find((release) => seriesOf(release) === seriesOf(version))
  return compareVersions(version, first ?? releases.at(-1)!) >= 0
}
