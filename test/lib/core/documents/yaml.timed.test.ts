import {expect, test} from 'vitest'
import {LineCounter} from 'yaml'
import {parseYaml} from '#core/documents/yaml.ts'

function parse(text: string) {
  const lineCounter = new LineCounter()
  const document = parseYaml(text, {lineCounter, prettyErrors: false})
  const errors = document.errors.map(
    ({pos, message}) => `${lineCounter.linePos(pos[0]).line}: ${message}`,
  )
  return errors.length > 0 ? errors : document.toJS()
}

test('aliases and keys are read in linear time', () => {
  const items = Array.from({length: 20_000}, (_, i) => `  k${i}: *x`)
  const {user} = process.cpuUsage()
  expect(Object.keys(parse(`x: &x 1\ny:\n${items.join('\n')}`).y)).toHaveLength(20_000)
  expect(process.cpuUsage().user - user).toBeLessThan(4e6)
})
