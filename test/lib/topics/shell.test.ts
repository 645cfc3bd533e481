import {expect, test} from 'vitest'
import {CmdScript} from '#topics/shell/cmd.ts'
import {parseLine} from '#topics/shell/syntax.ts'

function parseOnWindows(text: string) {
  const cmd = new CmdScript(['C:\\nats.exe', '-s', 'a'])
  const line = parseLine(text, (name) => ['object', 'pub'].includes(name), cmd)
  if (line.kind === 'steps') return line.steps.map(({words}) => words)
  return cmd.finish(line.script).replace(/%(\w+)%/g, (_, name) => cmd.env[name]!)
}

const NATS = '"C:\\nats.exe" "-s" "a"'

test.each([
  ['object put B docs\\a.txt', [['object', 'put', 'B', 'docs\\a.txt']]],
  ['object sync \\\\host\\share\\ B', [['object', 'sync', '\\\\host\\share\\', 'B']]],
  ['object sync B "C:\\a b\\c" d\\', [['object', 'sync', 'B', 'C:\\a b\\c', 'd\\']]],
  ['pub a "say \\"hi\\""', [['pub', 'a', 'say "hi"']]],
  ['object ls > dir\\out.txt', `${NATS} "object" "ls" > dir\\out.txt`],
  [`pub a '{"b":"&"}' d\\ | more`, `${NATS} "pub" "a" "{""b"":""&""}" "d\\\\" | more`],
  ['!type f | nats pub a "| nats "', `type f | ${NATS} pub a "| nats "`],
])('on Windows, the shell reads %s', (text, expected) => {
  expect(parseOnWindows(text)).toEqual(expected)
})

test.each(['pub a b; pub a b | more', "pub a 'b\nc' | more"])(
  'on Windows, %j is refused',
  (text) => {
    expect(() => parseOnWindows(text)).toThrow(/^on Windows, /)
  },
)
