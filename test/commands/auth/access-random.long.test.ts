import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {AuthorizationError, PermissionViolationError} from '@nats-io/nats-core'
import {connect, credsAuthenticator} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {matcher} from '#core/message/subject.ts'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {seeded} from '#support/random/manifests.ts'
import {nats} from '#support/run/cli.ts'

/*
 * Makes random edits, and asks a server what each user can do before and after. Whatever became
 * possible was typed or announced, and whatever was to be denied is denied.
 */

const STEPS = 40
const SUBJECTS = ['a.x', 'a.y', 'b.x', 'b.y', 'c']
const PATTERNS = ['a.x', 'a.>', 'b.*', '*.y', 'c', '>']
const TEMPLATES = ['{{tag(t)}}.x', '{{account-tag(t)}}.y']
const USERS = ['ann', 'bob', 'member']
const ACTIONS = {pub: 'publishing', sub: 'subscribing'}

type Action = keyof typeof ACTIONS
type Attempt = {user: string; action: Action | 'login'; subject: string}
type Matches = (attempt: Attempt) => boolean
type Edit = {line: string; allows?: Matches; denies?: Matches}

const label = ({user, action, subject}: Attempt) => `${user} ${action} ${subject}`

/** What the server lets a user do; nothing if it refuses the login. */
async function tryAll(url: string, home: string, user: string): Promise<Attempt[]> {
  const authenticator = credsAuthenticator(readFileSync(join(home, `${user}.creds`)))
  const nc = await connect({servers: url, authenticator, reconnect: false}).catch((error) => {
    if (!(error instanceof AuthorizationError)) throw error
  })
  if (!nc) return []

  const refused = new Set<string>()
  const note = (error: unknown) => {
    if (!(error instanceof PermissionViolationError)) return
    refused.add(`${error.operation.slice(0, 3)} ${error.subject}`)
  }
  const watching = (async () => {
    for await (const status of nc.status()) if (status.type === 'error') note(status.error)
  })()
  for (const subject of SUBJECTS) {
    nc.publish(subject)
    nc.subscribe(subject, {callback: note})
  }
  await nc.flush()
  await nc.close()
  await watching

  const attempts = SUBJECTS.flatMap((subject) =>
    (['pub', 'sub'] as const).map((action) => ({user, action, subject})),
  )
  const possible = attempts.filter(({action, subject}) => !refused.has(`${action} ${subject}`))
  return [{user, action: 'login', subject: ''}, ...possible]
}

function createEdit(random: () => number): Edit {
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!
  const user = pick(['ann', 'bob'])
  const editUser = (name: string) => `auth user edit ${name} APP --credential ${name}.creds`
  const {command, owner} = pick([
    {command: editUser(user), owner: user},
    {command: 'auth account keys edit APP team', owner: 'member'},
    {command: 'auth account edit APP', owner: undefined},
  ])
  const isOwner: Matches = (attempt) => owner === undefined || attempt.user === owner

  const action = pick(['pub', 'sub'] as const)
  const list = [pick(PATTERNS), pick(PATTERNS)].slice(pick([0, 1]))
  const isListed: Matches = (attempt) =>
    isOwner(attempt) && attempt.action === action && matcher(list)(attempt.subject)
  const allow = {line: `${command} --${action}-allow ${list.join(',')}`, allows: isListed}
  // Who has the defaults is what is being tested, so only own denials are known to apply.
  const deny = {
    line: `${command} --${action}-deny ${list.join(',')}`,
    denies: owner ? isListed : undefined,
  }

  const anyone = pick(USERS)
  const isLogin =
    (name: string): Matches =>
    (one) =>
      one.user === name && one.action === 'login'
  const tags = `--${pick(['tags', 'no-tags'])} t:${pick(['a', 'b'])}`
  return pick<Edit>([
    allow,
    allow,
    deny,
    deny,
    deny,
    {line: `${command} --clear-permissions`, allows: (one) => isOwner(one) && one.subject !== ''},
    {line: `${command} --allow-pub-response`},
    {line: `${command} --no-allow-pub-response`},
    {
      line: `auth account keys edit APP team --${action}-allow ${pick(TEMPLATES)}`,
      allows: (one) => one.user === 'member' && one.action === action,
    },
    {line: `${pick([editUser('member'), 'auth account edit APP'])} ${tags}`},
    {line: `auth account edit APP --revoke ${anyone}`, denies: isLogin(anyone)},
    pick<Edit>([
      {line: `${editUser(user)} --address 10.0.0.0/8`, denies: isLogin(user)},
      {line: `${editUser(user)} --address 127.0.0.0/8`, allows: isLogin(user)},
      {line: `${editUser(user)} --address 127.0.0.1/32`, allows: isLogin(user)},
    ]),
  ])
}

/** Whether a warning names the action, and a pattern that matches the subject. */
function isAnnounced({user, action, subject}: Attempt, stderr: string): boolean {
  const owners = [
    `user ${user} `,
    'default permissions',
    ...(user === 'member' ? ['role team'] : []),
  ]
  return stderr
    .split('\n')
    .filter((line) => line.includes('WARNING') && owners.some((owner) => line.includes(owner)))
    .some((line) => {
      if (action === 'login') return line.includes('was revoked')
      const pattern = /"(.*?)"/.exec(line)?.[1]?.replace(/\{\{.*?\}\}/g, '*') ?? ''
      return line.includes(ACTIONS[action]) && matcher([pattern])(subject)
    })
}

test.each([
  {seed: 1, version: 'newest'},
  {seed: 2, version: 'newest'},
  {seed: 3, version: '2.9'},
] as const)('seed $seed on nats-server $version', async ({seed, version}) => {
  const {home, options, run, server, push} = await startOperator({version})
  await run(
    'auth account keys add APP team',
    'auth user add ann APP --defaults --credential ann.creds',
    'auth user add bob APP --defaults --credential bob.creds',
    'auth user add member APP --key team --tags t:a --credential member.creds',
    push('APP'),
  )
  const tryUsers = async () =>
    (await Promise.all(USERS.map((user) => tryAll(server.url, home, user)))).flat()

  const random = seeded(seed)
  const history: string[] = []
  let before = await tryUsers()
  for (let step = 0; step < STEPS; step++) {
    const {line, allows, denies} = createEdit(random)
    const {code, stderr} = await nats(line, options)
    history.push(`${line}\n${stderr}`)
    expect(code, history.join('')).toBe(0)
    if (line.startsWith('auth account')) {
      expect(await nats(push('APP'), options)).toMatchObject({code: 0, stderr: ''})
    }

    const after = await tryUsers()
    const known = new Set(before.map(label))
    // What a user could have done while locked out cannot be tried, so only the login counts.
    const silent = after
      .filter((one) => !known.has(label(one)))
      .filter(({user, action}) => action === 'login' || known.has(`${user} login `))
      .filter((one) => !allows?.(one) && !isAnnounced(one, stderr))
    const open = after.filter((one) => denies?.(one))
    expect({silent, open}, history.join('')).toEqual({silent: [], open: []})
    before = after
  }

  expect(history.join('')).toContain('WARNING')
})
