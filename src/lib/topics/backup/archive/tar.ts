// Servers before 2.15 send a tar file with the files of the stream, compressed with S2.
import {isObject, tryJson} from '#core/base/json.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import {ArchiveInput, Damage} from './input.ts'

const BLOCK_BYTES = 512
/** Where the fields of an entry's first block begin and end. */
const NAME = [0, 100] as const
const SIZE = [124, 136] as const
const TYPE = [156, 157] as const
const MAX_TEXT_BYTES = 2 ** 20
/** The type of an entry with the attributes of the next one, such as a long name (POSIX pax). */
const ATTRIBUTES = 'x'

export type OldContents = {
  consumers: ConsumerConfig[]
  /** Why the server ended the archive early. It says so only in a last file, errors.txt. */
  error?: string
}

/** Reads the small files of an older archive, as far as that is not damaged. */
export async function readOldContents(path: string): Promise<OldContents> {
  const contents: OldContents = {consumers: []}
  await using input = await ArchiveInput.open(path, undefined, true)
  try {
    await input.start()
    for await (const {name, text} of readSmallFiles(input)) {
      if (name === 'errors.txt') contents.error = text.trim()
      const [, consumer] = /^obs[\\/](.+)[\\/]meta\.inf$/.exec(name) ?? []
      const config = consumer && tryJson(text)
      if (isObject(config)) contents.consumers.push({...config, name: consumer})
    }
  } catch (error) {
    if (!(error instanceof Damage)) throw error
  }
  return contents
}

async function* readSmallFiles(input: ArchiveInput) {
  let longName: string | undefined
  for (;;) {
    const head = await input.read(BLOCK_BYTES)
    const name = longName ?? head.toString('utf8', ...NAME).split('\0', 1)[0]!
    const size = Number.parseInt(head.toString('latin1', ...SIZE), 8)
    const isAttributes = head.toString('latin1', ...TYPE) === ATTRIBUTES
    if (!(size >= 0)) return

    const isRead = size <= MAX_TEXT_BYTES && !name.endsWith('.blk')
    const text = isRead ? (await input.read(size)).toString() : ''
    await input.skip(Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES - (isRead ? size : 0))

    longName = isAttributes ? /^\d+ path=(.*)$/m.exec(text)?.[1] : undefined
    if (!isAttributes) yield {name, text}
  }
}
