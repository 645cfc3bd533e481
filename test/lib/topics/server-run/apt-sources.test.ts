import {mkdir, writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {debianSource, formatStanza, parseLines, parseStanzas} from '#topics/server-run/apt.ts'

const stanza = (...lines: string[]) => `${lines.join('\n')}\n`

describe('the one-line format', () => {
  test.each([
    [
      'deb http://mirror.example/debian sid main',
      {suites: ['sid'], components: ['main'], signedBy: undefined},
    ],
    [
      '  deb\thttp://mirror.example/debian   sid  main contrib # a note',
      {components: ['main', 'contrib']},
    ],
    [
      'deb [arch=amd64 signed-by=/keys/a.gpg] http://mirror.example/debian sid main',
      {signedBy: '/keys/a.gpg'},
    ],
    [
      'deb [ signed-by=/keys/a.gpg ] http://mirror.example/debian sid main',
      {signedBy: '/keys/a.gpg'},
    ],
    [
      'deb [Signed-By=/keys/a.gpg] http://mirror.example/debian sid main',
      {signedBy: '/keys/a.gpg'},
    ],
    ['deb http://mirror.example/debian ./', {suites: ['./'], components: []}],
  ])('reads %s', (line, expected) => {
    expect(parseLines(line)).toMatchObject([{uris: ['http://mirror.example/debian'], ...expected}])
  })

  test.each([
    '',
    '# deb http://mirror.example/debian sid main',
    'deb-src http://mirror.example/debian sid main',
    'deb http://x',
  ])('ignores %j', (line) => expect(parseLines(line)).toEqual([]))
})

describe('the deb822 format', () => {
  test('reads stanzas, with comments in and between them', () => {
    const text = stanza(
      '# ours',
      'Types: deb deb-src',
      '# not this: URIs: http://old.example/debian',
      'URIs: http://a.example/debian http://b.example/debian',
      'Suites: bookworm',
      ' bookworm-updates',
      'Components: main',
      'Signed-By: /keys/a.gpg',
      '',
      'types: deb',
      'uris:http://c.example/debian',
      'suites: sid',
      'components: main',
    )
    expect(parseStanzas(text)).toEqual([
      {
        uris: ['http://a.example/debian', 'http://b.example/debian'],
        suites: ['bookworm', 'bookworm-updates'],
        components: ['main'],
        signedBy: '/keys/a.gpg',
      },
      {
        uris: ['http://c.example/debian'],
        suites: ['sid'],
        components: ['main'],
        signedBy: undefined,
      },
    ])
  })

  test.each([
    ['Types: deb-src', 'URIs: http://a.example/debian', 'Suites: sid', 'Components: main'],
    [
      'Types: deb',
      'URIs: http://a.example/debian',
      'Suites: sid',
      'Components: main',
      'Enabled: no',
    ],
    ['Types: deb', 'Suites: sid', 'Components: main'],
  ])('ignores a stanza without packages: %s', (...lines) => {
    expect(parseStanzas(stanza(...lines))).toEqual([])
  })

  test('keeps an embedded key', () => {
    const key =
      '\n -----BEGIN PGP PUBLIC KEY BLOCK-----\n .\n mQINBF\n -----END PGP PUBLIC KEY BLOCK-----'
    const text = stanza(
      'Types: deb',
      'URIs: http://a.example/debian',
      'Suites: sid',
      'Components: main',
      'Targets: Packages',
      `Signed-By:${key}`,
    )

    const [source] = parseStanzas(text)
    expect(source!.signedBy).toBe(key)
    expect(formatStanza(source!)).toBe(text)
  })
})

describe("the source of Debian's packages", () => {
  const sources = async (files: Record<string, string>) => {
    const folder = temporaryFolder()
    await mkdir(join(folder, 'sources.list.d'))
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
    return debianSource(folder)
  }

  test('is distinguished from other projects with the same suites', async () => {
    const source = await sources({
      'sources.list': 'deb http://tools.example/apt bookworm main\n',
      'sources.list.d/a.list': 'deb http://tools.example/x bookworm-tools main\n',
      'sources.list.d/debian.sources': stanza(
        'Types: deb',
        'URIs: http://mirror.example/pub/debian/',
        'Suites: bookworm bookworm-updates',
        'Components: main',
      ),
    })
    expect(source?.uris).toEqual(['http://mirror.example/pub/debian/'])
  })

  test('is recognized by its keys', async () => {
    const signed = '[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]'
    const source = await sources({
      'sources.list': `deb http://tools.example/apt trixie main\ndeb ${signed} http://cache.example/d12 trixie main\n`,
    })
    expect(source?.uris).toEqual(['http://cache.example/d12'])
  })

  test('is not in files that apt ignores, or in those of security updates', async () => {
    const line = 'deb http://mirror.example/debian sid main\n'
    expect(
      await sources({
        'sources.list': 'deb http://mirror.example/debian-security bookworm-security main\n',
        'sources.list.d/a.list.disabled': line,
        'sources.list.d/b.list.save': line,
      }),
    ).toBeUndefined()
  })

  test.each([
    ['http://editor.example/repos/code stable main', false],
    ['[signed-by=/keys/editor.gpg] http://editor.example/debian stable main', false],
    ['http://mirror.example/debian stable main', true],
    ['http://mirror.example/apt-proxy bookworm main', true],
  ])('is %s: %s', async (line, isDebian) => {
    expect((await sources({'sources.list': `deb ${line}\n`})) !== undefined).toBe(isDebian)
  })

  test('is undefined without apt', async () => {
    expect(await debianSource('/nowhere')).toBeUndefined()
  })
})
