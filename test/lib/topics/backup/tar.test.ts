import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {s2} from '#core/codecs/compressions/s2.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'
import {readOldContents} from '#topics/backup/archive/tar.ts'

function entry(name: string, content: Buffer, type = '0'): Buffer {
  const head = Buffer.alloc(512)
  head.write(name, 0, 100)
  head.write(content.length.toString(8).padStart(11, '0'), 124)
  head.write(type, 156)
  const long = name.length > 100 ? [entry('Pax', Buffer.from(`999 path=${name}\n`), 'x')] : []
  return Buffer.concat([...long, head, content, Buffer.alloc(-content.length & 511)])
}

test.each(listSeeds(8))('finds the consumers and the error, seed %i', async (seed) => {
  const {below, bytes} = generator(seed)
  const path = join(temporaryFolder(), 'stream.tar.s2')
  const read = (data: Buffer) => {
    writeFileSync(path, s2.compress(data))
    return readOldContents(path)
  }

  const names = Array.from({length: below(4)}, (_, i) => `${'c'.repeat(below(150))}${i}`)
  const error = seed % 2 === 0 ? 'Could not read' : undefined
  const inMessage = entry('errors.txt', Buffer.from('in a message'))
  const tar = Buffer.concat([
    entry('msgs/1.blk', Buffer.concat([inMessage, Buffer.alloc(below(200_000))])),
    ...names.map((name) => entry(`obs/${name}/meta.inf`, Buffer.from('{}'))),
    error ? entry('errors.txt', Buffer.from(error)) : Buffer.alloc(1024),
  ])
  const consumers = names.map((name) => ({name}))
  expect(await read(tar)).toEqual({consumers, error})

  const cut = await read(tar.subarray(0, below(tar.length)))
  expect(cut.consumers).toEqual(consumers.slice(0, cut.consumers.length))
  expect(await read(bytes(2000))).toEqual({consumers: []})
})
