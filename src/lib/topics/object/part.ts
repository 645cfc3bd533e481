// The files of `object get --continue`. A running download has its own, `FILE.NUID.OWNER.part`, and
// renames it to `FILE.NUID.part` when it fails.

import {hash} from 'node:crypto'
import {existsSync, readdirSync, rmSync} from 'node:fs'
import {basename, dirname, join} from 'node:path'
import {isMissing, statIfExists} from '#core/os/files.ts'
import {describeOwner} from '#core/os/partial-file.ts'
import {renameFile} from '#core/os/platform.ts'
import type {Reporter} from '#core/output/reporter.ts'

const SUFFIX = /^\.([\w-]+)(?:\.\w*-\d+)?\.part$/
/** SUFFIX alone also fits the files of other programs, such as `report.pdf.part`. */
const USUAL_NUID = /^[\dA-Za-z]{22}$/
const MAX_NAME_BYTES = 190

type Found = {path: string; nuid: string; size: number}

export class PartFile {
  /** The file of this download. */
  readonly path: string
  private readonly target: string
  private readonly nuid: string

  /** Takes over the largest part of this object, and removes the parts of earlier objects. */
  constructor(target: string, nuid: string, reporter: Reporter) {
    this.target = shorten(target)
    this.nuid = nuid
    this.path = `${this.target}.${nuid}.${describeOwner()}.part`

    const found = this.list()
    const outdated = found.filter((part) => part.nuid !== nuid)
    if (outdated.length > 0) {
      reporter.inform('Starting over: the object was replaced since the last download')
    }
    for (const {path} of outdated) rmSync(path, {force: true})

    const [largest] = found.filter((part) => part.nuid === nuid).sort((a, b) => b.size - a.size)
    if (largest && largest.path !== this.path) this.take(largest.path)
  }

  /** Leaves the file to the next download. Returns its name and size, unless it is empty. */
  release(): {path: string; size: number} | undefined {
    const size = statIfExists(this.path)?.size ?? 0
    if (size === 0) {
      rmSync(this.path, {force: true})
      return undefined
    }

    const path = `${this.target}.${this.nuid}.part`
    renameFile(this.path, path)
    return {path, size}
  }

  /** Removes all parts, when the target is complete. */
  removeAll(): void {
    for (const {path} of this.list()) rmSync(path, {force: true})
  }

  private take(path: string): void {
    try {
      // An owner that is still running writes the same bytes to the same places, and then fails.
      renameFile(path, this.path)
    } catch (error) {
      // Another download was faster.
      if (!isMissing(error) || existsSync(path)) throw error
    }
  }

  private list(): Found[] {
    const folder = dirname(this.target)
    const file = basename(this.target)
    return readdirSync(folder).flatMap((name) => {
      const [, nuid] = (name.startsWith(file) && SUFFIX.exec(name.slice(file.length))) || []
      const path = join(folder, name)
      const isPart = nuid !== undefined && (nuid === this.nuid || USUAL_NUID.test(nuid))
      return isPart ? [{path, nuid, size: statIfExists(path)?.size ?? 0}] : []
    })
  }
}

/** Leaves room for the suffix in a name of 255 bytes. */
function shorten(path: string): string {
  const name = basename(path)
  return Buffer.byteLength(name) > MAX_NAME_BYTES ? join(dirname(path), hash('sha256', name)) : path
}
