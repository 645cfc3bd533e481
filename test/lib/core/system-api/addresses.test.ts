import {expect, test} from 'vitest'
import {parseAddresses, showAddress} from '#core/system-api/monitoring/addresses.ts'

test.each([
  ['n1', ['http://n1:8222']],
  ['n1:80', ['http://n1']],
  ['[::1]', ['http://[::1]:8222']],
  ['https://me:secret@n1/nats/', ['https://n1/nats']],
  ['n1:1, n2:2,http://n1:1/', ['http://n1:1', 'http://n2:2']],
])('reads %s', (text, addresses) => {
  expect(parseAddresses([text]).map(showAddress)).toEqual(addresses)
})

test.each(['n1:', 'http://n1:/nats', ':8222', 'n1:99999', 'n1,', 'tls://n1', 'n1/?a=1'])(
  'refuses %s',
  (text) => {
    expect(() => parseAddresses([text])).toThrow('is not the address of a monitoring port')
  },
)
