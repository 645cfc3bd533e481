import {describe, expect, test} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {OUTPUT_LEFT_OPEN, runProgram, splitCommand} from '#core/message/program.ts'

describe('splitCommand', () => {
  test.each([
    ['tr a-z  A-Z', ['tr', 'a-z', 'A-Z']],
    [` sh -c 'echo "a b"; x' `, ['sh', '-c', 'echo "a b"; x']],
    ['a "b \\"c\\" \\n" d\\ e', ['a', 'b "c" \\n', 'd e']],
    [`x ''  "" y`, ['x', '', '', 'y']],
    [`a'b'"c"d`, ['abcd']],
    ['echo {{ Random 1 5 }} x{{Count}}y', ['echo', '{{ Random 1 5 }}', 'x{{Count}}y']],
    ['echo a;b | c $HOME *', ['echo', 'a;b', '|', 'c', '$HOME', '*']],
    ['a\nb', ['a', 'b']],
  ])('%s', (line, words) => {
    expect(splitCommand(line, '--command', false)).toEqual(words)
  })

  test('keeps the backslashes of Windows paths', () => {
    const line = 'C:\\tools\\up.exe "C:\\a b\\x"'
    expect(splitCommand(line, '--command', true)).toEqual(['C:\\tools\\up.exe', 'C:\\a b\\x'])
  })

  test.each(['', '  ', '""', `echo 'a`, 'echo "a'])('refuses %j', (line) => {
    expect(() => splitCommand(line, '--translate')).toThrow(UsageError)
    expect(() => splitCommand(line, '--translate')).toThrow(/^--translate: /)
  })
})

describe('runProgram', () => {
  test('passes the input to the program, and returns its output', async () => {
    const {stdout, failure} = await runProgram(['tr', 'a-z', 'A-Z'], Buffer.from('hello'))
    expect([stdout.toString(), failure]).toEqual(['HELLO', undefined])
  })

  test('sets variables', async () => {
    const {stdout} = await runProgram(['printenv', 'A_TEST'], Buffer.alloc(0), {
      env: {A_TEST: 'yes'},
    })
    expect(stdout.toString()).toBe('yes\n')
  })

  test('returns the reason of a failure, and the output before it', async () => {
    expect(await runProgram(['sh', '-c', 'echo out; exit 3'], Buffer.alloc(0))).toEqual({
      stdout: Buffer.from('out\n'),
      stderr: Buffer.alloc(0),
      failure: 'exit status 3',
    })
    expect((await runProgram(['sh', '-c', 'kill -9 $$'], Buffer.alloc(0))).failure).toBe(
      'killed by SIGKILL',
    )
    expect((await runProgram(['/no/such/program'], Buffer.alloc(0))).failure).toBe(
      'no such program',
    )
    expect((await runProgram(['echo', 'a\0b'], Buffer.alloc(0))).failure).toMatch(/null bytes/)
  })

  test('accepts a program that does not read its input', async () => {
    expect((await runProgram(['true'], Buffer.alloc(1 << 20))).failure).toBeUndefined()
  })

  test('is ended by a signal', async () => {
    const {failure} = await runProgram(['sleep', '30'], Buffer.alloc(0), {
      signal: AbortSignal.timeout(50),
    })
    expect(failure).toMatch(/abort/i)
  })

  test('is ended by a signal while a background process has its output', async () => {
    // The loop ends when the pipe is closed.
    const script = 'while echo x; do sleep 0.1; done &'
    const {failure} = await runProgram(['sh', '-c', script], Buffer.alloc(0), {
      signal: AbortSignal.timeout(1000),
    })
    expect(failure).toBe(OUTPUT_LEFT_OPEN)
  })
})
