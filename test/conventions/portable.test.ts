import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'

/** What a minimal Linux, or macOS and its bash 3.2, lack or do differently. */
const NOT_PORTABLE: [pattern: RegExp, example: string, instead: string][] = [
  [/\bsed -i(?!\.)/, 'sed -i s/a/b/', 'sed -i.old s/a/b/'],
  [/\bsed .*'s\/[^']*\/[^']*\\n/, "sed 's/a/\\n/'", 'awk'],
  [/\bsed .*[{;][pqd]}/, 'sed -n "2{p;q}"', 'sed -n "2{p;q;}"'],
  [/\bstat -c/, 'stat -c %a', 'ls -ld'],
  [/\bwc -[clw]\b(?![^|]*\| xargs)/, 'wc -l', 'wc -l | xargs, because macOS pads the number'],
  [/\bod -(?![^|]*\| xargs)/, 'od -An', 'hex, which the tests put on the PATH'],
  [/\bscript(', \['| (\/dev\/null )?)-q/, 'script -qefc', 'wrapInTerminal'],
  [/\bhead -[cn] ?(-|0\b|\d+[kKMG])/, 'head -c -3', 'head -c 3 with a positive number, or node -e'],
  [/(?<!-)\bseq -s/, 'seq -s, 3', 'seq 3 | paste -s -d , -'],
  [/\bpaste -s(?![^|)]* -(?!\w))/, 'paste -s -d ,', 'paste -s -d , -'],
  [/\btouch -d (?!\d{4}-)/, 'touch -d yesterday', 'touch -d 2023-11-14T22:13:20Z'],
  [/\| (head|tail|cut|tr|wc|sed|cat) --\w/, 'ls | head --lines 1', 'ls | head -n 1'],
  [/\b(readlink -f|date -d|grep -o?P|base64 -w|xargs -[rd])/, 'grep -oP a', 'node -e'],
  [/\b(mktemp -p|truncate -s|du -s?b|sed -z|find .* -printf)/, 'du -sb', 'node -e'],
  [/\| (tac|shuf|sha256sum|md5sum)\b|\b(nproc|stdbuf)\b/, 'ls | tac', 'node -e'],
  [/(?<![-\w] ?)\btimeout \d+ \w/, 'timeout 5 nats', 'the flag --timeout 5 of nats'],
  [/\b(perl|python3?) -/, 'perl -pe', 'sed, awk or node -e'],
  [/\bsleep inf/, 'sleep infinity', 'sleep 1000'],
  [/\/bin\/(true|false)\b(?<!\/usr\/bin\/\w+)/, '/bin/true', '/usr/bin/true'],
  [/\b(mapfile|readarray|coproc|wait -n|(declare|local) -[An])\b/, 'wait -n', 'a loop'],
  [/\$\{?(BASHPID|EPOCH\w+)/, '$EPOCHSECONDS', '$$ or date +%s'],
  [/\$\{\w+(,,|\^\^|@Q|\[-1\])}/, `\${name,,}`, 'tr, printf %q or a positive index'],
  [/ (\|&|&>>) /, 'nats |& cat', 'nats 2>&1 | cat'],
  [/\{(0\d+\.\.\d+|\d+\.\.\d+\.\.\d+)}/, '{01..10}', '{1..10} or seq -w'],
  [/(\bprintf | \$)'[^']*\\u[\da-f]{4}/i, "printf '\\ufeff'", "bytes: printf '\\357\\273\\277'"],
]
const LINUX_ONLY = /\/proc\/|\/dev\/full|\b(unshare|setsid)\b/

const root = join(import.meta.dirname, '..', '..')
const list = (folder: string) =>
  readdirSync(join(root, folder), {recursive: true, encoding: 'utf8'})
    .filter((name) => /\.(ts|md)$/.test(name))
    .map((name) => `${folder}/${name}`)

/** The examples of commands and guides are run by tests, too. */
const files = [
  ...list('test'),
  ...list('src/commands'),
  'docs/guides/cookbook.md',
  'docs/guides/messaging.md',
  'docs/guides/streams.md',
  'docs/guides/consumers.md',
  'docs/guides/key-value.md',
  'docs/guides/objects.md',
  'docs/guides/quick-start.md',
  'install.sh',
  '.ci/steps',
  '.ci/release',
  '.ci/elsewhere',
]
  .filter((file) => !file.endsWith('portable.test.ts'))
  .map((file) => ({file, text: readFileSync(join(root, file), 'utf8')}))

test.each(NOT_PORTABLE)('%s finds %s, and allows what it advises', (pattern, example, instead) => {
  expect(example).toMatch(pattern)
  expect(instead).not.toMatch(pattern)
})

test('tests and examples use only tools that macOS has too', () => {
  const found = files.flatMap(({file, text}) =>
    text.split('\n').flatMap((line, i) => {
      const rules = NOT_PORTABLE.filter(([pattern]) => pattern.test(line))
      return rules.map(([, , instead]) => `${file}:${i + 1}: use ${instead}`)
    }),
  )
  expect(found).toEqual([])
})

test('files that use what only Linux has skip that elsewhere', () => {
  const isGuarded = (text: string) =>
    /\b(testOnLinux|testWithLinuxDevice)\(|\bexistsSync\(/.test(text)
  const found = files.filter(({text}) => LINUX_ONLY.test(text) && !isGuarded(text))
  expect(found.map(({file}) => file)).toEqual([])
})

test('no test or hook has a time limit of its own, which a slow machine would exceed', () => {
  const found = files.filter(({text}) => /^ *}, [\d_]{4,}\)$/m.test(text))
  expect(found.map(({file}) => file)).toEqual([])
})

test('npm test starts no cluster or leaf node', () => {
  const isQuick = (file: string) => /^test\/[^.]+\.(test\.ts|md)$/.test(file)
  const starts = /\bstart(Cluster\w*|System|LeafNode)\(|^Server: (cluster|system)$/m
  const found = files.filter(({file, text}) => isQuick(file) && starts.test(text))
  expect(found.map(({file}) => file)).toEqual([])
})
