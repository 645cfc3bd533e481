import {expect, test} from 'vitest'
import {typedName} from '#topics/plugins/find.ts'

test.each([
  ['nats-hello', false, undefined, 'nats-hello'],
  ['nats-hello.exe', false, undefined, 'nats-hello.exe'],
  ['nats-hello', true, undefined, undefined],
  ['nats-hello.txt', true, undefined, undefined],
  ['nats-hello.EXE', true, undefined, 'nats-hello'],
  ['nats-hello.cmd', true, '.COM;.CMD', 'nats-hello'],
  ['nats-hello.exe', true, '.COM;.CMD', undefined],
])(
  '%s is run without the extension of Windows (%s, PATHEXT %s)',
  (file, windows, extensions, typed) => expect(typedName(file, windows, extensions)).toBe(typed),
)
