import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {chooseLogin} from '#core/connection/login/auth.ts'
import {createSigner} from '#core/connection/login/credentials.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {operatorAuth} from '#support/fixtures/auth.ts'
import {temporaryFolder} from '#support/lifetime.ts'

test.each(['jwt', 'creds'] as const)(
  'a renewed %s file is used for the next login',
  async (kind) => {
    const operator = operatorAuth()
    const first = operator.user('first')
    const second = operator.user('second')

    const file = join(temporaryFolder(), kind)
    const seed = join(temporaryFolder(), 'seed')
    const save = (user: typeof first) => {
      writeFileSync(file, user[kind])
      writeFileSync(seed, user.seed)
    }

    save(first)
    const settings = resolveSettings(kind === 'jwt' ? {jwt: file, seed} : {creds: file}, {})
    const sign = await createSigner(chooseLogin(settings, settings.server.value[0]!), settings)
    expect(sign!('nonce')).toMatchObject({jwt: first.jwt})
    save(second)
    expect(sign!('nonce')).toMatchObject({jwt: second.jwt})
  },
)
