import {describe, expect, test} from 'vitest'
import {NOWHERE} from '../servers/nowhere.ts'
import {nats, toWords, type Words} from './cli.ts'

const OFFLINE = {env: {NATS_URL: NOWHERE}}

/**
 * Tests that a command refuses arguments before it connects: exit code 2 (3 for checks, where 2 is
 * an alert), an empty stdout, and this text on stderr.
 *
 * @param command for example `stream add`
 */
export function testRefusals(
  command: string,
  table: readonly (readonly [args: Words, message: string])[],
): void {
  describe(`nats ${command} refuses`, () => {
    test.each(table.map(([args, message]) => ({args, message})))(
      '$args',
      async ({args, message}) => {
        const {stdout, stderr, code} = await nats([...toWords(command), ...toWords(args)], OFFLINE)
        expect(stderr).toMatch(/^nats: error: /)
        expect(stderr).toContain(message)
        expect({stdout, code}).toEqual({
          stdout: '',
          code: command.startsWith('server check') ? 3 : 2,
        })
      },
    )
  })
}
