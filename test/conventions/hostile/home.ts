import {mkdirSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {createResult} from '#support/fixtures/bench-results.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {signJwt} from '#topics/auth/jwt/jwt.ts'
import {getSeed, newKey} from '#topics/auth/jwt/nkeys.ts'
import {ACCOUNT, EVIL, OPERATOR, SLY, STREAM, USER} from './text.ts'

/**
 * JWTs of an operator, an account and a user with hostile text, and a key, by their files in the
 * store.
 */
const store = (() => {
  const operator = newKey('operator')
  const account = newKey('account')
  const user = newKey('user')
  const id = account.getPublicKey()

  const sign = (
    key: typeof user,
    type: 'operator' | 'account' | 'user',
    signer: typeof user,
    nats: object,
  ) =>
    signJwt(
      {name: EVIL, iss: '', sub: key.getPublicKey(), nats: {type, tags: [EVIL], ...nats}},
      signer,
    )

  const rules = {
    pub: {allow: [EVIL]},
    sub: {deny: [EVIL]},
    times_location: EVIL,
    allowed_connection_types: [EVIL],
  }

  const share = {name: EVIL, subject: EVIL, type: 'service', description: EVIL, info_url: EVIL}
  const role = {
    kind: 'user_scope',
    key: newKey('account').getPublicKey(),
    role: SLY,
    description: EVIL,
    template: rules,
  }

  const about = {
    description: EVIL,
    exports: [share],
    imports: [{...share, account: id, local_subject: EVIL}],
  }

  const folder = `stores/${OPERATOR}/accounts/${ACCOUNT}`
  return {
    [`stores/${OPERATOR}/${OPERATOR}.jwt`]: sign(operator, 'operator', operator, {
      operator_service_urls: [EVIL],
    }),
    [`${folder}/${ACCOUNT}.jwt`]: sign(account, 'account', operator, {
      ...about,
      signing_keys: [role],
      mappings: {[EVIL]: [{subject: EVIL, cluster: EVIL}]},
    }),
    [`${folder}/users/${USER}.jwt`]: sign(user, 'user', account, rules),
    ...Object.fromEntries(
      [operator, account, user].map((key) => {
        const name = key.getPublicKey()
        return [`keys/keys/${name[0]}/${name.slice(1, 3)}/${name}.nk`, getSeed(key)]
      }),
    ),
  }
})()

/** A HOME with a context full of hostile text, and an unreadable one. */
export function evilHome(url: string): string {
  const home = join(temporaryFolder(), SLY)
  const folder = join(home, '.config', 'nats', 'context')
  mkdirSync(folder, {recursive: true})
  const all = {
    description: EVIL,
    url: `nats://${EVIL}:1`,
    user: EVIL,
    password: EVIL,
    creds: `/${EVIL}`,
    color_scheme: EVIL,
  }
  writeFileSync(join(folder, 'evil.json'), JSON.stringify(all))
  writeFileSync(join(folder, 'plain.json'), JSON.stringify({description: EVIL, url}))
  writeFileSync(join(folder, 'broken.json'), EVIL)

  const result = createResult('pub', undefined, {
    name: EVIL,
    id: EVIL,
    warnings: [EVIL],
    plan: {subject: EVIL, payload: EVIL},
  })
  result.server.version = EVIL
  writeFileSync(join(home, 'result.json'), JSON.stringify(result))
  writeFileSync(
    join(home, 'plan.json'),
    JSON.stringify([{...result, name: `other${EVIL}`}, result]),
  )
  writeFileSync(
    join(home, 'checks.yaml'),
    JSON.stringify({checks: [{name: EVIL, kind: 'connection'}]}),
  )

  const check = {code: EVIL, suite: EVIL, name: EVIL, description: EVIL}
  const checks = [{check, outcome: 2, outcome_string: EVIL, examples: {examples: [EVIL]}}]
  const metadata = {
    connect_url: EVIL,
    user_name: EVIL,
    complete: false,
    problems: [{server: EVIL, problem: EVIL}],
  }

  const report = {type: 'io.nats.audit.v1.analysis', time: EVIL, metadata, checks}
  writeFileSync(join(home, 'report.json'), JSON.stringify(report))
  const manifest = {streams: [{name: STREAM, description: `new${EVIL}`}, {name: `N${SLY}`}]}
  writeFileSync(join(home, 'manifest.json'), JSON.stringify(manifest))
  writeFileSync(
    join(home, 'stream.json'),
    JSON.stringify({name: 'X', retention: EVIL, [EVIL]: EVIL}),
  )

  const error = {
    constant: EVIL,
    code: 400,
    error_code: 1,
    description: EVIL,
    comment: EVIL,
    help: EVIL,
  }
  writeFileSync(join(home, 'errors.json'), JSON.stringify([error, error]))

  for (const [file, text] of Object.entries(store)) {
    const path = join(home, '.local', 'share', 'nats', 'nsc', file)
    mkdirSync(dirname(path), {recursive: true})
    writeFileSync(path, text, {mode: 0o644})
  }

  const plugins = join(home, '.config', 'nats', 'plugins')
  mkdirSync(plugins)
  writeFileSync(join(plugins, 'evil.json'), JSON.stringify({command: EVIL, summary: EVIL}))
  return home
}
