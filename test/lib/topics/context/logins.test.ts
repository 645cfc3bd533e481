import {expect, test} from 'vitest'
import {emptyContext} from '#core/connection/context-store/context.ts'
import {removeOverruled} from '#topics/context/logins.ts'

const PAIR = {user: 'u', password: 'p'}

test.each<[saved: object, given: object, kept: object]>([
  [PAIR, {nkey: 'n'}, {}],
  [PAIR, {creds: 'c'}, {}],
  [PAIR, {url: 'nats://a:b@h'}, {}],
  [PAIR, {url: 'nats://h'}, PAIR],
  [PAIR, {token: 't'}, PAIR],
  [{creds: 'c', nsc: 'n'}, {nkey: 'n'}, {}],
  [{nkey: 'n'}, {user_jwt: 'j'}, {}],
  [{nkey: 'n'}, {creds: 'c'}, {nkey: 'n'}],
  [{url: 'nats://a:b@h,t@i,j'}, {token: 't'}, {url: 'nats://h,i,j'}],
  [{socks_proxy: 's'}, {http_proxy: 'h'}, {}],
  [{}, {...PAIR, nkey: 'n'}, {}],
])('a context with %j gets %j, and keeps %j', (saved, given, kept) => {
  const {context} = removeOverruled({...emptyContext, ...saved, ...given}, [given, saved])
  expect(context).toEqual({...emptyContext, ...kept, ...given})
})
