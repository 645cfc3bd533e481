// Server 2.15.4 has other words than earlier ones.
import {expect, test} from 'vitest'
import {explainReason} from '#topics/auth/callout/watch.ts'
import {markUntrustedSigner} from '#topics/auth/resolver/push-review.ts'
import type {Account} from '#topics/auth/store/store.ts'

test.each([
  ['Not an authorization request claim', 'wrap the user JWT'],
  ['Not authorization response claim', 'wrap the user JWT'],
  ['Audience must be a server public key', 'server_id.id'],
  ['Audience "AB" must be a server ID', 'server_id.id'],
])('the refusal "%s" of a login has a hint', (reason, hint) => {
  expect(explainReason(reason).hint).toContain(hint)
})

test.each([
  ['account JWT issuer is not trusted', 'restart it with the current operator'],
  ['jwt validation failed', 'jwt validation failed'],
])('the refusal "%s" of a push is explained', (message, wanted) => {
  const account = {claims: {iss: 'OKEY'}, operator: {name: 'O'}} as Account
  expect(markUntrustedSigner({server: 'N1', ok: false, message}, account).message).toContain(wanted)
})
