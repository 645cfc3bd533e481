import {expect, test} from 'vitest'
import {flagTableWithAliases} from '#core/flags/aliases.ts'
import {Args, Flags, force, mayBeEmpty} from '#core/flags/flags.ts'
import {parseWords} from '#core/flags/parse-words.ts'
import {readTokens, type Token, toTypedWords} from '#core/flags/tokens.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'

const flags = {
  all: Flags.boolean({char: 'a'}),
  ack: Flags.boolean({allowNo: true, default: true}),
  force,
  server: Flags.string({...mayBeEmpty, char: 's'}),
  since: Flags.string(),
  count: Flags.boolean(),
  limit: Flags.string(),
}
const args = {words: Args.string({...mayBeEmpty, multiple: true})}
const command = {id: 'try', flags, args}
const split = (words: string[]) => [...readTokens(words, flagTableWithAliases(flags))]

function show(token: Token): string {
  if (token.kind === 'switch') return `${token.flag.name}:${token.isOn}`
  if (token.kind === 'option') return `${token.flag.name}:${token.value}`
  if (token.kind === 'unknown') return `?${token.written}`
  return token.kind === 'argument' ? `<${token.value}>` : '--'
}

test.each([
  ['A -y --from 2h', '<A> force:true since:2h'],
  ['--from=2h --yes=false', 'since:2h force:false'],
  ['-yas -y', 'force:true all:true server:-y'],
  ['-af=0 -sy', 'all:true force:false server:y'],
  ['--no-ack=false --no-ack=YES', 'ack:true ack:false'],
  ['--all false', 'all:true <false>'],
  ['--all=off --all=', 'all:true <off> all:true <>'],
  ['--server --all=false', 'server:--all=false'],
  ['--server -- -a', 'server:-- all:true'],
  ['-s=a=b --server', 'server:a=b server:undefined'],
  ['- -5 -- -y --all=false --', '<-> <-5> -- <-y> <--all=false> <-->'],
  ['--count', 'count:true'],
  ['--from-x=1 --no-all --constructor -ax', '?--from-x ?--no-all ?--constructor all:true ?-x'],
])('%s is %s', (line, expected) => {
  expect(split(line.split(' ')).map(show).join(' ')).toBe(expected)
})

test.each([
  ['--server', 'Flag --server expects a value'],
  ['--server --force', 'Flag --server expects a value'],
  ['--from -af', 'Flag --from expects a value'],
  ['--since 1 --from 2', 'can only be specified once'],
  ['-f=off', '-f takes only =true or =false'],
  ['--yes=off', '--yes takes only =true or =false'],
  ['-since', "unknown flag '-since'"],
])('%s is refused', async (line, message) => {
  await expect(parseWords(line.split(' '), command)).rejects.toThrow(message)
})

const PARTS = '- -- = a f s -a -s --all --no-ack --server true 0 x é'.split(' ')

function createWords(seed: number): string[] {
  const {below} = generator(seed)
  const word = () => Array.from({length: below(4)}, () => PARTS[below(PARTS.length)]).join('')
  return Array.from({length: 1 + below(6)}, word)
}

test('tokens cover all words, and mean the same when they are written again', () => {
  for (const seed of listSeeds(5000)) {
    const words = createWords(seed)
    const tokens = split(words)
    const lost = words.filter((_, i) => !tokens.some(({at, end}) => at <= i && i < end))
    expect(lost, `seed ${seed}`).toEqual([])
    expect(split(toTypedWords(tokens, words)).map(show), `seed ${seed}`).toEqual(tokens.map(show))
  }
})

test('any text arrives unchanged after = and after --', async () => {
  for (const seed of listSeeds(1000)) {
    const words = createWords(seed)
    const parsed = await parseWords([`--server=${words[0]}`, '--', ...words], command)
    expect(parsed.flags, `seed ${seed}`).toEqual({ack: true, server: words[0]})
    expect(parsed.args, `seed ${seed}`).toEqual({words})
  }
})
