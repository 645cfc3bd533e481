import {existsSync} from 'node:fs'
import type {Json} from '#core/base/json.ts'
import {joinWithAnd} from '#core/base/text.ts'
import {findPipeOrDevice, readNamedText} from '#core/os/files.ts'
import {SILENT} from '#core/output/reporter.ts'
import {type Asset, formatAssetTitle} from '../config/defaults.ts'
import {isMarked} from '../plan/protection.ts'
import type {Resolved} from '../read/kubernetes.ts'
import {readFile} from '../read/read.ts'
import type {Protection} from '../read/values.ts'

/** A file that an export replaces. `found` is as much as can be read, even if it has mistakes. */
export type ReplacedFile = {path: string; text: string; found: Resolved[]; problems: string[]}

/** Finds the protection to write for a stream or consumer with this configuration. */
export type FindProtection = (asset: Asset, config: Json) => Protection

/** Reads those of the paths that are files, and not empty. */
export function readReplaced(paths: string[]): ReplacedFile[] {
  return paths.flatMap((path) => {
    const text = existsSync(path) && findPipeOrDevice(path) === undefined ? readNamedText(path) : ''
    if (text.trim() === '') return []
    return [{path, text, ...readFile(text, path, {env: process.env, reporter: SILENT})}]
  })
}

/**
 * Servers know `prevent_delete` only for sets, and `prevent_update` not at all, so the files
 * decide.
 */
export function keepProtection(files: ReplacedFile[]): FindProtection {
  const kept = new Map<string, Protection>()
  for (const one of files.flatMap(({found}) => found)) {
    const earlier = kept.get(formatAssetTitle(one))
    kept.set(formatAssetTitle(one), {
      preventUpdate: one.preventUpdate ?? earlier?.preventUpdate,
      preventDelete: one.preventDelete ?? earlier?.preventDelete,
    })
  }

  return (asset, config) => {
    const {preventUpdate, preventDelete = isMarked(config) || undefined} =
      kept.get(formatAssetTitle(asset)) ?? {}
    return {preventUpdate, preventDelete}
  }
}

/**
 * Describes the settings that only a file has, and that the export does not write again.
 *
 * @param written what the new files have
 */
export function describeRemoved(
  {text, found, problems}: ReplacedFile,
  written: Map<string, Resolved>,
): string[] {
  const removed = found.flatMap((before) => {
    const settings = findRemoved(before, written.get(formatAssetTitle(before)))
    return settings.length > 0 ? [`${joinWithAnd(settings)} of ${formatAssetTitle(before)}`] : []
  })

  const mentioned = text.match(/prevent_?(delete|update)/gi) ?? []
  const read = found
    .flatMap((one) => [one.preventDelete, one.preventUpdate])
    .filter((value) => value !== undefined)
  if (problems.length > 0 && mentioned.length > read.length) {
    removed.push('a protection that cannot be read')
  }
  if (/^["']?context["']?:/m.test(text)) removed.push('its context')
  return removed
}

function findRemoved(before: Resolved, after: Resolved | undefined): string[] {
  const removed: string[] = []
  if (before.preventDelete && !after) removed.push('prevent_delete')
  if (before.preventUpdate && !after) removed.push('prevent_update')
  if (before.keys) removed.push('the keys')
  if (!after) return removed

  // Kubernetes deletes the stream of a resource that is gone, even if another one has the same
  // stream.
  if (before.resource && after.resource && before.resource !== after.resource) {
    removed.push(`the resource name ${before.resource}`)
  }
  const kept = new Map(Object.entries(after.target ?? {}))
  for (const [field, value] of Object.entries(before.target ?? {})) {
    if (kept.get(field) !== value) removed.push(field)
  }
  return removed
}

/** Reads what new files have, by the titles of the streams and consumers. */
export function readWritten(texts: string[]): Map<string, Resolved> {
  const found = texts.flatMap((text) => readFile(text, '-', {env: {}, reporter: SILENT}).found)
  return new Map(found.map((one) => [formatAssetTitle(one), one]))
}
