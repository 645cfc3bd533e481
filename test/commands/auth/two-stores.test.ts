import {cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'

/** A HOME with the operator O in the usual folder, whose nsc.json names the folder `repo`. */
async function prepare() {
  const {home, file, run} = place()
  await run('auth init O')
  const repo = join(home, 'repo')
  mkdirSync(join(home, '.nsc'))
  writeFileSync(join(home, '.nsc', 'nsc.json'), JSON.stringify({store_root: repo}))
  return {usual: file('stores'), repo, options: {home, cwd: home}}
}

const REVOKE = 'auth account edit APP --revoke app'

test('an operator in two stores is read with a warning, and neither changed nor pushed', async () => {
  const {usual, repo, options} = await prepare()
  cpSync(usual, repo, {recursive: true})
  const read = (store: string) => readFileSync(join(store, 'O/accounts/APP/APP.jwt'), 'utf8')
  const before = read(usual)

  for (const line of ['auth account ls', 'auth operator list']) {
    await nats.fails(line, 0, 'WARNING: operator O is in two stores', options)
  }
  expect((await nats('auth check', options)).stdout).toContain('Operators in two stores')
  for (const line of [REVOKE, 'auth user rm app APP --force', 'auth account push APP']) {
    await nats.fails(line, 8, 'found several copies of operator O', options)
  }
  expect([read(usual), read(repo)]).toEqual([before, before])

  rmSync(join(usual, 'O'), {recursive: true})
  expect(await nats(REVOKE, options)).toMatchObject({
    stderr: expect.not.stringContaining('WARNING'),
    code: 0,
  })
  expect(read(repo)).not.toBe(before)
  await nats.fails('auth operator add NEW', 0, `operator NEW was saved in ${usual}`, options)
})

test('a link to the usual folder is the same store', async () => {
  const {usual, repo, options} = await prepare()
  symlinkSync(usual, repo)
  expect(
    await nats.each(['auth account edit APP --tags a', 'auth operator add NEW'], options),
  ).toMatchObject([
    {code: 0, stderr: ''},
    {code: 0, stderr: ''},
  ])
})
