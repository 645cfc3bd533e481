import {createUser} from '@nats-io/nkeys'
import {describe, expect, test} from 'vitest'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {masker} from '#core/connection/trace.ts'

const mask = (flags: Record<string, string>) => masker(resolveSettings(flags, {}))

describe('masking', () => {
  test('hides the secrets of the settings if they are separate words', () => {
    const hide = mask({user: 'app', password: 'pa$s', token: 't0k', server: 'nats://u:url-pw@h'})
    expect(hide('app said pa$s, t0k and url-pw')).toBe('app said ***, *** and ***')
    expect(hide('{"password":"pa$s"}')).toBe('{"password":"***"}')
  })

  test('leaves words that only contain a secret', () => {
    expect(mask({password: 'pass', user: 'u'})('passenger')).toBe('passenger')
  })

  test('hides seeds, JWTs and logins in URLs that are not in the settings', () => {
    const seed = new TextDecoder().decode(createUser().getSeed())
    const hide = mask({})
    expect(hide(`seed ${seed}.`)).toBe('seed ***.')
    expect(hide('jwt eyJ0eXAiOiJKV1QifQ.eyJqdGkiOiJYIn0.c2ln')).toBe('jwt ***')
    expect(hide('nats://me:secret@h:1 and nats://token@h:2')).toBe(
      'nats://me:***@h:1 and nats://***@h:2',
    )
  })
})
