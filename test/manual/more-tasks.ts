import {existsSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect} from 'vitest'
import type {Nats, Options, Result} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'

const ENDLESS = /^nats (sub|reply|bench service serve) /
/** A reader answers the prompts of these. */
const ASKS = /nats (?!(context|kv|object) edit)\w+ (edit|purge|rm|del|seal|compact) /

/** Runs the commands of the table "More tasks" in order, beside a publisher and a responder. */
export async function runMoreTasks(page: string, url: string, nats: Nats, options: Options) {
  const [, table = ''] = page.split('\n## More tasks\n')
  const commands = [...table.matchAll(/^\|.*\| `(.+)` +\|$/gm)].map(([, command]) => command!)
  expect(commands.length).toBeGreaterThan(7)

  writeFileSync(join(options.cwd!, 'order.json'), '{"id":1}')
  const {nc} = await connectTo(url)
  nc.subscribe('greet', {callback: (_, request) => void request.respond('Hello')})

  async function interruptAfterOutput(command: string): Promise<Result> {
    const running = nats.startShell(`exec ${command}`, options)
    await until(async () => {
      nc.publish('orders.eu.new', '{"id":1}')
      await nc.request('greet', 'Kim')
      if (running.hasEnded) return true
      if (command.includes('--dump')) return existsSync(join(options.cwd!, 'messages', '1.json'))
      return running.stdout() + running.stderr() !== ''
    })
    // A signal to the whole group could kill the program of --translate, which fails the command.
    running.child.kill('SIGINT')
    return running.done
  }

  for (const command of commands) {
    const {stderr, code} = ENDLESS.test(command)
      ? await interruptAfterOutput(command)
      : await nats.shell(ASKS.test(command) ? `${command} --force` : command, options)
    expect.soft(code, `${command}\n${stderr}`).toBe(0)
  }
}
