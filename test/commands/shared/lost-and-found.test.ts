import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

test('the lost+found of a volume is skipped', async () => {
  const own = await startServer({jetstream: true})
  const cwd = temporaryFolder()
  for (const volume of ['account', 'capture', 'files']) {
    mkdirSync(join(cwd, volume, 'lost+found'), {recursive: true})
  }
  writeFileSync(join(cwd, 'files', 'lost+found', '1.yaml'), 'broken: [')

  const lines = [
    'stream add S --subjects s --defaults',
    'pub s one --jetstream',
    'export --output files/s.yaml',
    'diff files',
    'apply files --force',
    'sub --stream S --terminate-at-end --backup capture',
    'backup account account --force',
    'backup validate account',
    'stream rm S --force',
    'backup restore account account',
  ]
  for (const line of lines) {
    const {stdout, stderr, code} = await own.nats(line, {cwd})
    expect(code, `${line}: ${stderr}`).toBe(0)
    expect(stdout + stderr).not.toContain('lost+found')
  }
})
