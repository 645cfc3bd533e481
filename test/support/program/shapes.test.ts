import {expect, test} from 'vitest'
import {findMismatches} from './shapes.ts'

test.each([
  ['field_of_a_later_server', []],
  ['encrypted', ['.encrypted: not declared']],
  ['orders.new', ['.orders.new: not declared']],
])('the undeclared field %s has the mismatches %j', (name, mismatches) => {
  expect(findMismatches('stream:info', JSON.stringify({[name]: 1}, null, 2))).toEqual(mismatches)
})
