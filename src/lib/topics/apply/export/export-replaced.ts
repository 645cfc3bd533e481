import {existsSync} from 'node:fs'
import type {Json} from '#core/base/json.ts'
import {joinWithAnd} from '#core/base/text.ts'
import {findPipeOrDevice, readNamedText} from '#core/os/files.ts'
import {SILENT} from '#core/output/reporter.ts'
import {type Asset, formatAssetTitle} from '../config/defaults.ts'
import {isMarked} from '../plan/protection.ts'
import type {Declaration} from '../read/declaration.ts'
import {readFile} from '../read/read.ts'
import type {Protection} from '../read/values.ts'

/** A file that an export replaces. If it has mistakes, `declarations` is as much as can be read. */
export type ReplacedFile = {
  path: string
  text: string
  declarations: Declaration[]
  problems: string[]
}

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
 * The protection comes from the replaced files, because servers know `prevent_delete` only for
 * sets, and `prevent_update` not at all. The mark on the server counts if the files have no
 * `prevent_delete` for the asset.
 */
export function createProtectionFinder(files: ReplacedFile[]): FindProtection {
  const ofFiles = new Map<string, Protection>()
  for (const one of files.flatMap(({declarations}) => declarations)) {
    const earlier = ofFiles.get(formatAssetTitle(one))
    ofFiles.set(formatAssetTitle(one), {
      preventUpdate: one.preventUpdate ?? earlier?.preventUpdate,
      preventDelete: one.preventDelete ?? earlier?.preventDelete,
    })
  }

  return (asset, config) => {
    const {preventUpdate, preventDelete} = ofFiles.get(formatAssetTitle(asset)) ?? {}
    if (preventDelete === undefined && isMarked(config)) return {preventUpdate, preventDelete: true}
    return {preventUpdate, preventDelete}
  }
}

/**
 * Describes the settings that only a file has, and that the export does not write again.
 *
 * @param written what the new files have
 */
export function describeRemoved(
  {text, declarations, problems}: ReplacedFile,
  written: Map<string, Declaration>,
): string[] {
  const removed = declarations.flatMap((before) => {
    const settings = findRemoved(before, written.get(formatAssetTitle(before)))
    return settings.length > 0 ? [`${joinWithAnd(settings)} of ${formatAssetTitle(before)}`] : []
  })

  // In a file with mistakes, the text can have more protections than could be parsed.
  const protectionsInText = text.match(/prevent_?(delete|update)/gi) ?? []
  const parsedProtections = declarations
    .flatMap((one) => [one.preventDelete, one.preventUpdate])
    .filter((value) => value !== undefined)
  if (problems.length > 0 && protectionsInText.length > parsedProtections.length) {
    removed.push('a protection that cannot be read')
  }
  if (/^["']?context["']?:/m.test(text)) removed.push('its context')
  return removed
}

function findRemoved(before: Declaration, after: Declaration | undefined): string[] {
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
  const newTarget = new Map(Object.entries(after.target ?? {}))
  for (const [field, value] of Object.entries(before.target ?? {})) {
    if (newTarget.get(field) !== value) removed.push(field)
  }
  return removed
}

/** Reads what new files have, by the titles of the streams and consumers. */
export function readWritten(texts: string[]): Map<string, Declaration> {
  const declarations = texts.flatMap(
    (text) => readFile(text, '-', {env: {}, reporter: SILENT}).declarations,
  )
  return new Map(declarations.map((one) => [formatAssetTitle(one), one]))
}
