import {expect} from 'vitest'
import type {Nats} from './cli.ts'

/** Runs a command that fails with this exit code, and returns its hint. */
export async function readHint(nats: Nats, line: string, code = 1): Promise<string> {
  const {stderr} = await nats.fails(line, code, 'nats: error: ')
  return /^nats: hint: (.*)$/m.exec(stderr)?.[1] ?? ''
}

/**
 * Expects a command to fail, and to succeed with the flag and the value that its hint names.
 *
 * @returns the hint
 */
export async function followHint(nats: Nats, line: string): Promise<string> {
  const hint = await readHint(nats, line)
  const [, flag, value] = /set (--[a-z-]+) ([^\s,;]+)/.exec(hint) ?? []
  expect(flag, hint).toBeDefined()

  const changed = `${line.replace(new RegExp(` ${flag} \\S+`), '')} ${flag} ${value}`
  const {code, stderr} = await nats(changed)
  expect(code, `${hint}\n${changed}\n${stderr}`).toBe(0)
  return hint
}
