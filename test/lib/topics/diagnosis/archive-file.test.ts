import {expect, test} from 'vitest'
import {readAnswer, type ServerResponse} from '#core/system-api/answer.ts'
import {withoutNames} from '#topics/diagnosis/audit/archive-file.ts'

const kept = (data: object) => {
  const answer = readAnswer(
    JSON.stringify({server: {name: 'N1', metadata: {name: 'shop'}}, data}),
  ) as ServerResponse
  return JSON.parse(withoutNames(answer))
}

test('keeps numbers and server names, but no unknown text', () =>
  expect(
    kept({
      mem: 5,
      server_name: 'N1',
      system_account: 'SYS',
      trusted_operators_jwt: ['eyJ0'],
      owner: 'shop',
      cluster: {name: 'C1', urls: ['n2:6222']},
      tenants: [{name: 'shop', size: 2}],
      error: "JetStream stream 'APP > ORDERS' is not current",
    }),
  ).toEqual({
    server: {name: 'N1', metadata: {}},
    data: {
      mem: 5,
      server_name: 'N1',
      trusted_operators_jwt: [],
      cluster: {name: 'C1', urls: ['n2:6222']},
      tenants: [{size: 2}],
      error: "JetStream stream '…' is not current",
    },
  }))
