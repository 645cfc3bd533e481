// Text of a message becomes neither an option of a program nor the code of a shell.
import {describe, expect, test} from 'vitest'
import {splitCommand} from '#core/message/program.ts'
import {checkShellScript, findInjectedOption} from '#core/message/sender-text.ts'
import {SILENT} from '#core/output/reporter.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const {nc, createStream} = await connectTo(url)

test.each([
  ['{{1}}', '-oFILE', true],
  ['{{1}}', '-', true],
  ['{{1}}', '-1x', true],
  ['-v {{1}}.txt --', '-v --x.txt --', true],
  ['{{1}}', '-12.5', false],
  ['{{1}}', 'a-b', false],
  ['-- {{1}}', '-- -oFILE', false],
  ['--name={{1}} -{{1}}', '--name=-x --x', false],
])('%s, filled in as %s, fails: %s', (written, filled, fails) => {
  expect(findInjectedOption(written.split(' '), filled.split(' ')) !== undefined).toBe(fails)
})

test.each([
  ['sh -c "echo {{1}}"', true],
  ['/bin/bash -eo pipefail -lc "echo {{1}}"', true],
  ['sudo -u app env A=b zsh -c -- "echo {{1}}"', true],
  ['cmd.exe /c echo {{1}}', true],
  ['powershell Write-Output {{1}}', true],
  ['pwsh -Command Write-Output {{1}}', true],
  [`sh -c 'echo "$1"' sh {{1}}`, false],
  ['bash answer.sh -c {{1}}', false],
  ['./answer.sh -c {{1}}', false],
  ['powershell -File answer.ps1 {{1}}', false],
  ['pwsh answer.ps1 {{1}}', false],
])('%s is refused: %s', (line, isRefused) => {
  const options = {flag: '--command', senderText: /\{\{1\}\}/}
  const check = expect(() => checkShellScript(splitCommand(line, ''), options, SILENT))
  if (isRefused) check.toThrow('the sender of a message can run commands')
  else check.not.toThrow()
})

describe('reply --command', () => {
  test('fails one request, and answers the next', async () => {
    const running = nats.start(['reply', 'say.*', '--command', 'echo {{1}}', '--count', '2'])
    await running.waitFor('stderr', /Listening on/)

    const refused = await nc.request('say.-n', '', {timeout: 10_000})
    expect(refused.headers?.get('Nats-Service-Error')).toContain('would begin with a dash')
    expect((await nc.request('say.-5', '', {timeout: 10_000})).string()).toBe('-5\n')
    await running.done
  })

  test.each(['{{Request}}', '{{ 1 }}', '{{printf `%q` .Request}}'])(
    'refuses %s in the script of a shell',
    async (action) => {
      const {code, stderr} = await nats(['reply', 'a', '--command', `sh -c 'echo ${action}'`])
      expect([code, stderr]).toEqual([2, expect.stringContaining('NATS_REQUEST_SUBJECT')])
    },
  )

  test.each([
    [`sh -c 'echo {{Count}} "$1"' sh {{Request}}`, '', /^\d \$\(echo hi\)\n$/],
    [`sh -c 'echo {{Request}}'`, 'go', /^hi\n$/],
  ])('runs %s with NATS_COMPAT=%j', async (command, NATS_COMPAT, reply) => {
    const line = ['reply', 'run', '--command', command, '--count', '1']
    const running = nats.start(line, {env: {NATS_COMPAT}})
    await running.waitFor('stderr', /Listening on/)
    expect((await nc.request('run', '$(echo hi)', {timeout: 10_000})).string()).toMatch(reply)
    expect((await running.done).stderr.includes('WARNING')).toBe(NATS_COMPAT === 'go')
  })
})

test('--translate follows the same rules, and has the subject in a variable', async () => {
  await createStream('DASH', {subjects: ['-n']})
  await nc.request('-n', 'body')
  const get = (command: string) =>
    nats(['stream', 'get', 'DASH', '1', '--raw', '--translate', command])

  expect(await get('echo {{Subject}}')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('dash'),
  })
  expect((await get('sh -c "echo {{Subject}}"')).code).toBe(2)
  expect((await get(`sh -c 'printf %s "$NATS_REQUEST_SUBJECT"'`)).stdout).toBe('-n')
})
