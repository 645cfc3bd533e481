import {describe, expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {Store} from './support.ts'

const OLD = 'nats://old.invalid'
const NEW = 'nats://new.invalid'

function storeWithDev(): Store {
  const store = new Store()
  store.put('dev', JSON.stringify({url: OLD, description: 'kept'}))
  return store
}

describe('context edit', () => {
  test.each([
    [['--server', NEW], {url: NEW}],
    [['--server', ''], {url: ''}],
    [['--user', 'kim', '--password', 'x'], {user: 'kim', password: 'x'}],
    [['--js-domain', 'hub', '--tlsfirst'], {jetstream_domain: 'hub', tls_first: true}],
    [['--description', 'new'], {description: 'new'}],
  ])('saves %j, without an editor or variables', async (flags, changed) => {
    const store = storeWithDev()
    await store.succeed(['edit', 'dev', ...flags], {env: {EDITOR: 'false', NATS_TOKEN: 'other'}})
    expect(store.saved('dev')).toMatchObject({url: OLD, description: 'kept', token: '', ...changed})
  })

  test.each(['', ' | cat'])('does not save the flags of a shell%s', async (pipe) => {
    const store = storeWithDev()
    const lines = ['context ls', 'context edit dev', 'context edit dev --inbox-prefix mine']
    const {code, stderr} = await nats(['shell', '--server', NOWHERE, '--js-domain', 'hub'], {
      home: store.home,
      env: {EDITOR: 'true'},
      stdin: lines.map((line) => `${line}${pipe}\n`).join(''),
    })
    expect(code).toBe(0)
    expect(stderr).toMatch(/^\S+ Nothing changed\n$/)
    expect(store.saved('dev')).toMatchObject({url: OLD, jetstream_domain: '', inbox_prefix: 'mine'})
  })
})

describe('a connection flag without effect gets a warning', () => {
  const WITHOUT_SETTINGS = ['ls', 'info dev', 'select dev', 'unselect', 'validate dev', 'rm dev -f']
  test.each([
    ...WITHOUT_SETTINGS.map((line) => [`${line} -s ${NEW} --context dev`, '--server --context']),
    ['previous --token secret', '--token'],
    ['add new --context dev --timeout 1s --user kim', '--timeout'],
    ['add dev --context other', '--context'],
    ['copy dev new --connection-name x', '--connection-name'],
    ['edit dev --timeout 1s', '--timeout'],
    ['edit dev --context other --read-only', '--context'],
    [`explain dev --context other -s ${NEW}`, '--context'],
    ['explain --context dev', ''],
    ['ls --json --colors red', ''],
    [`add new --no-context -s ${NOWHERE} --select --timeout 1s`, ''],
  ])('context %s', async (line, ignored) => {
    const {stderr, code} = await storeWithDev().context(line.split(' '), {env: {EDITOR: 'true'}})
    expect(stderr.match(/\S+(?= is ignored)/g)?.join(' ') ?? '').toBe(ignored)
    expect(code).toBe(line.startsWith('previous') ? 3 : 0)
  })
})
