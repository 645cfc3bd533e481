import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {readCodeBlocks, typeInto} from '#support/pages/code-blocks.ts'
import {findMissingLines, readExamples} from '#support/pages/shown-output.ts'
import {ROOT} from '#support/program/build.ts'
import {startServer} from '#support/servers/server.ts'

/** The times that the watch has measured or derived. */
const hideTimes = (text: string) =>
  text.replace(/\b(in|least|min|max) [\d.]+m?s\b/g, '$1 <duration>')

test('the commands of docs/guides/work-queues.md find each fault', async () => {
  const server = await startServer({jetstream: true})
  const page = readFileSync(join(ROOT, 'docs', 'guides', 'work-queues.md'), 'utf8')
  const [, ...blocks] = readCodeBlocks(page)

  const output = await typeInto(blocks.flat(), {}, server.nats)
  const shown = readExamples(hideTimes(page)).flatMap((example) => example.shown)
  expect(findMissingLines(shown, hideTimes(output))).toEqual([])
  expect(output).toContain('its dead letter has no body. This affects JOBS.')
  expect(output).toContain('A slow worker may have finished such a job')
})
