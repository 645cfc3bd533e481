import {expect} from 'vitest'
import {findFirstCommand} from '../program/advice.ts'
import {type Nats, toWords} from './cli.ts'

/** Runs the commands of a finding as they are printed. `--force` answers their questions. */
export async function follow(nats: Nats, line: string): Promise<void> {
  for (const one of line.replace(/ # .*/, '').split(' && ')) {
    const {command, flags} = findFirstCommand(one)!
    const isDry = 'dry-run' in flags
    const answer = 'force' in command.flags && !isDry ? ['--force'] : []
    const {code, stderr} = await nats([...toWords(one).slice(1), ...answer])
    expect(code, `${one}\n${stderr}`).toBe(isDry ? 10 : 0)
  }
}
