import {expect, test} from 'vitest'
import {askProgram, readGrant} from '#topics/auth/callout/grant.ts'

test.each(['', '\n', 'true\r\n', '{}', '\uFEFF{}\n'])(
  'the output %j admits the client',
  (output) => {
    expect(readGrant(output)).toEqual({})
  },
)

test.each([
  'null',
  'false\n',
  '0',
  '1',
  '[]',
  '""',
  '"true"',
  'denied',
  'true\nfalse',
  'true\ntrue',
  '{}\n{}',
  '[{}]',
  'debug\n{"name": "kim"}',
  '{"account": 5}',
  '{"account": null}',
  '{"name": ""}',
  '{"expiry": "soon"}',
  '{"expiry": null}',
  '{"__proto__": {}}',
  '{"account": "A", "account": "B"}',
  '{"permissions": null}',
  '{"permissions": false}',
  '{"permissions": {"pub": null}}',
  '{"permissions": {"pub": ["a"]}}',
  '{"permissions": {"pub": {"allow": null}}}',
  '{"permissions": {"pub": {"allow": "a"}}}',
  '{"permissions": {"pub": {"allow": [""]}}}',
  '{"permissions": {"pub": {"allow": ["a b c"]}}}',
  '{"permissions": {"pub": {"deny": ["a,b"]}}}',
  '{"permissions": {"pub": {"deny": ["a"], "d\\u0065ny": []}}}',
])('the output %j refuses the client', (output) => {
  expect(() => readGrant(output)).toThrow()
})

test('the reason does not quote other text, which may be a password', () => {
  expect(() => readGrant('sesame')).toThrow(/^(?!.*sesame)/)
})

test('a field may occur in several objects, and a subject may have a queue group', () => {
  const permissions = {pub: {allow: ['a', 'b']}, sub: {allow: ['c workers'], deny: []}}
  expect(readGrant(JSON.stringify({permissions}, undefined, 2))).toMatchObject({permissions})
})

test('an empty list allows nothing', () => {
  expect(readGrant('{"permissions": {"sub": {"allow": []}}}').permissions?.sub).toEqual({
    deny: ['>'],
  })
})

test('the reason masks a password that has several lines', async () => {
  const request = {user_nkey: '', server_id: {id: ''}, connect_opts: {pass: 'open\nsesame'}}
  const program = ['node', '-e', 'console.error("wrong: open\\nsesame"); process.exitCode = 1']
  await expect(askProgram(program, request, 20_000)).rejects.toThrow(/^wrong: \*\*\*$/)
})
