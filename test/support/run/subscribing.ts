import type {ToPublish} from '../servers/client.ts'
import type {TestServer} from '../servers/server.ts'
import type {Options, Running} from './cli.ts'

/** Waits until a server has this many subscriptions to the subject. */
export async function subscribed(server: TestServer, subject: string, wanted = 1): Promise<void> {
  const deadline = Date.now() + 100_000
  for (;;) {
    const response = await fetch(`${server.httpUrl}/subsz?subs=1&limit=10000`)
    const {subscriptions_list: list = []} = (await response.json()) as {
      subscriptions_list?: {subject: string}[]
    }
    if (list.filter((entry) => entry.subject === subject).length >= wanted) return
    if (Date.now() > deadline) throw new Error(`there is no subscription to ${subject}`)
    await new Promise((resolve) => setTimeout(resolve, 10))
  }
}

/** Starts `nats subscribe`, and waits until it has subscribed. The first of `args` is a subject. */
export async function subscribe(
  server: TestServer,
  args: string[],
  options: Options = {},
): Promise<Running> {
  const running = server.nats.start(['subscribe', ...args], options)
  await Promise.race([subscribed(server, args[0]!), running.done])
  return running
}

/** Like `subscribe`, but in a terminal. */
export async function subscribeInTerminal(
  server: TestServer,
  args: string[],
  size = {},
): Promise<Running> {
  const running = server.nats.inTerminal(['subscribe', ...args], size)
  await Promise.race([subscribed(server, args[0]!), running.done])
  return running
}

/** Three messages: a body; a body with headers and a reply subject; an empty body. */
export const three = (subject: string): ToPublish[] => [
  {subject: `${subject}.a`, data: 'one'},
  {
    subject: `${subject}.b`,
    data: 'two',
    reply: 're.ply',
    headers: [
      ['K', 'v'],
      ['K', 'v2'],
      ['X', 'y'],
    ],
  },
  {subject: `${subject}.a`},
]
