import {errors} from '@nats-io/nats-core'
import {describe, expect, test} from 'vitest'
import {CliError, describeError, ExitCode, NotFoundError, UsageError} from '#core/base/errors.ts'

const denied = (operation: 'publish' | 'subscription') =>
  new errors.PermissionViolationError(
    `'Permissions Violation for ${operation === 'publish' ? 'Publish' : 'Subscription'} to "orders.eu"'`,
    operation,
    'orders.eu',
  )
const systemError = (code: string, syscall: string) =>
  Object.assign(new Error(`${code}: ${syscall} 'data'`), {code, syscall, path: 'data'})
const requestError = (cause: Error) => new errors.RequestError(cause.message, {cause})

describe('the exit code and message of', () => {
  test.each<[string, Error, number, string]>([
    ['a usage error', new UsageError('bad'), ExitCode.Usage, 'bad'],
    [
      'something not found',
      new NotFoundError('no such stream'),
      ExitCode.NotFound,
      'no such stream',
    ],
    [
      'a failure of the user',
      new CliError('no', {exitCode: ExitCode.Conflict}),
      ExitCode.Conflict,
      'no',
    ],
    [
      'a denied publication',
      denied('publish'),
      ExitCode.Auth,
      'not permitted to publish to "orders.eu": Permissions Violation for Publish to "orders.eu"',
    ],
    [
      'a denied subscription',
      denied('subscription'),
      ExitCode.Auth,
      'not permitted to subscribe to "orders.eu": Permissions Violation for Subscription to "orders.eu"',
    ],
    [
      'a denied request',
      requestError(denied('publish')),
      ExitCode.Auth,
      'not permitted to publish to "orders.eu": Permissions Violation for Publish to "orders.eu"',
    ],
    [
      'refused credentials',
      new errors.AuthorizationError('Authorization Violation'),
      ExitCode.Auth,
      'Authorization Violation',
    ],
    [
      'a request without responders',
      requestError(new errors.NoRespondersError('svc')),
      ExitCode.NoResponders,
      "no responders: 'svc'",
    ],
    [
      'missing responders alone',
      new errors.NoRespondersError('svc'),
      ExitCode.NoResponders,
      "no responders: 'svc'",
    ],
    ['a timeout', new errors.TimeoutError(), ExitCode.Timeout, 'timed out'],
    [
      'a request on a lost connection',
      new errors.RequestError('connection disconnected'),
      ExitCode.Unreachable,
      'the connection was lost before the server answered',
    ],
    [
      'a lost connection',
      new errors.ClosedConnectionError(),
      ExitCode.Unreachable,
      'closed connection',
    ],
    [
      'a folder in place of a file',
      systemError('EISDIR', 'open'),
      ExitCode.Failed,
      '"data" is a folder',
    ],
    [
      'a file in place of a folder',
      systemError('EEXIST', 'mkdir'),
      ExitCode.Failed,
      '"data" is not a folder',
    ],
    [
      'a bad subject',
      new errors.InvalidSubjectError('a b'),
      ExitCode.Usage,
      "illegal subject: 'a b'",
    ],
    [
      'a message too large',
      errors.InvalidArgumentError.format('payload', 'max_payload size exceeded'),
      ExitCode.Failed,
      'the message is larger than the server allows',
    ],
  ])('%s', (_, error, exitCode, message) => {
    const described = describeError(error)
    expect(described).toMatchObject({exitCode, message})
    expect(described.stack).toBeUndefined()
  })

  test.each(['_INBOX.U2K1L8QTNRM1O2NL15KKGC.*', 'my.inbox.U2K1L8QTNRM1O2NL15KKGC', '_INBOX.>'])(
    'a denied inbox include a hint: %s',
    (subject) => {
      const error = requestError(
        new errors.PermissionViolationError(
          `Permissions Violation for Subscription to "${subject}"`,
          'subscription',
          subject,
        ),
      )
      const {message, hint} = describeError(error)
      expect(message).toBe(
        `not permitted to subscribe to "${subject}": Permissions Violation for Subscription to "${subject}"`,
      )
      expect(hint).toContain('--inbox-prefix')
    },
  )

  test('a long message with a secret hide the secret, and are cut', () => {
    const {message} = describeError(
      new CliError(`cannot read nats://u:pw@h and ${'x'.repeat(2000)}`),
    )
    expect(message).toMatch(/^cannot read nats:\/\/u:\*\*\*@h and x{100,500}…$/)
  })

  test('too many open files', () => {
    const error = Object.assign(new Error('EMFILE: too many open files'), {code: 'EMFILE'})
    expect(describeError(error)).toMatchObject({hint: expect.stringContaining('ulimit -n')})
  })

  test('an internal error include its stack', () => {
    expect(describeError(new TypeError('x is not a function'))).toMatchObject({
      exitCode: ExitCode.Failed,
      stack: expect.stringContaining('errors.test.ts'),
    })
  })
})
