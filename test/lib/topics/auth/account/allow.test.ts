import {expect, test} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {covers, overlap} from '#core/message/subject.ts'
import {SILENT} from '#core/output/reporter.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'
import {expandTasks} from '#topics/auth/account/allow.ts'
import {TASKS} from '#topics/auth/account/tasks.ts'
import {applyUserFlags} from '#topics/auth/account/user-limits.ts'
import type {Permissions} from '#topics/auth/jwt/claims.ts'

const PIECES = [...'aaaaaaBB_-', ...'.*>,/: \t', '.>', '.*', ',>', ',monitor', '{{', '}}']
/** Subjects that only a task for SECRET may reach, with and without a domain. */
const SECRET = [
  'STREAM.DELETE.*',
  'STREAM.UPDATE.SECRET',
  'STREAM.MSG.GET.SECRET',
  'DIRECT.GET.SECRET.>',
  'CONSUMER.CREATE.SECRET.>',
  'CONSUMER.MSG.NEXT.SECRET.*',
  'STREAM.MSG.GET.KV_SECRET',
  'STREAM.PURGE.OBJ_SECRET',
  '$KV.SECRET.>',
].flatMap((rest) => [`$JS.API.${rest}`, `$JS.*.API.${rest}`])
SECRET.push(
  '$KV.SECRET.>',
  '$O.SECRET.>',
  '$JS.ACK.SECRET.*.*.*.*.*.*',
  '$JS.ACK.*.*.SECRET.*.*.*.*.*.>',
)

test.each(listSeeds(5))('no value makes a task allow more than it names, seed %i', (seed) => {
  const {below} = generator(seed)
  const text = () => Array.from({length: below(4)}, () => PIECES[below(PIECES.length)]).join('')
  const usual = (value: string) => (below(3) === 0 ? text() : value)
  const accepted = new Set<string>()

  for (let i = 0; i < 4000; i++) {
    const [name, {form}] = Object.entries(TASKS)[below(Object.keys(TASKS).length)]!
    const value = ['', `:${text()}`, `:${usual('a')}/${text()}`][below(3)]
    const given = {allow: [name + value], 'inbox-prefix': usual('inbox'), 'js-domain': usual('')}
    const permissions: Permissions = {}
    try {
      applyUserFlags(permissions, expandTasks(given, Object.keys(given), SILENT).flags)
    } catch (error) {
      expect(error).toBeInstanceOf(UsageError)
      continue
    }

    accepted.add(name)
    const [pub, sub] = [permissions.pub!.allow!, permissions.sub!.allow!]
    const reached = pub.filter((subject) => SECRET.some((other) => overlap(subject, other)))
    const hasWideKeys = form.includes('KEYS') && value!.includes('*')
    expect({
      given,
      isEmpty: pub.length === 0 || sub.length === 0,
      hasSeparator: /[\s,]/.test([...pub, ...sub].join('')),
      hasWideKeys,
      // A task with a subject allows what that says.
      reached: form === 'SUBJECT' ? [] : reached,
      readsOtherInbox: form !== 'SUBJECT' && sub.some((subject) => covers(subject, 'other.a.b')),
    }).toEqual({
      given,
      isEmpty: false,
      hasSeparator: false,
      hasWideKeys: false,
      reached: [],
      readsOtherInbox: false,
    })
  }
  expect(accepted.size).toBe(Object.keys(TASKS).length)
})
