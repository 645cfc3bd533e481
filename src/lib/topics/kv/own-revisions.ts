import type {Integer} from '#core/base/integers.ts'
import {KeyIndex} from './key-index.ts'

/**
 * The last revision that an import has stored for each key. It is not a Map, because a Map holds
 * only 16 million keys.
 */
export class OwnRevisions {
  private readonly keys = new KeyIndex()
  private readonly revisions: Integer[] = []

  get(key: string): Integer | undefined {
    if (this.keys.size === 0) return undefined
    const index = this.keys.find(Buffer.from(key))
    return index < 0 ? undefined : this.revisions[index]
  }

  set(key: string, revision: Integer): void {
    const bytes = Buffer.from(key)
    this.keys.add(bytes)
    this.revisions[this.keys.find(bytes)] = revision
  }
}
