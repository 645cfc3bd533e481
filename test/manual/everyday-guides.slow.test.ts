import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {typeInto} from '#support/pages/code-blocks.ts'
import {findMissingLines, readExamples} from '#support/pages/shown-output.ts'
import {ROOT} from '#support/program/build.ts'
import {startServer} from '#support/servers/server.ts'

const hideDurations = (text: string) => text.replace(/\S+ ago$|\([\d.hm]+s\)$/gm, '<duration>')

test.each(['messaging', 'streams', 'consumers', 'key-value', 'objects'])(
  'the commands of docs/guides/%s.md print what it shows',
  async (name) => {
    const server = await startServer({jetstream: true})
    const page = readFileSync(join(ROOT, 'docs', 'guides', `${name}.md`), 'utf8')
    // The first example starts a server.
    const [, ...examples] = readExamples(page)
    expect(examples.filter(({shown}) => shown.length > 0).length).toBeGreaterThan(5)

    const steps = examples.flatMap(({commands, shown}) => [
      ...commands,
      (output: string) => findMissingLines(shown.map(hideDurations), hideDurations(output)),
    ])
    await typeInto(steps, {cwd: temporaryFolder(), env: {TMPDIR: temporaryFolder()}}, server.nats)
  },
)
