import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

/**
 * Starts a proxy that holds back everything from the first message of a client whose protocol line
 * matches, until `resume` is called.
 *
 * @param options.losesAnswer drops the answer to that message
 */
export async function startPausingProxy(
  server: {port: number},
  pattern: RegExp,
  {losesAnswer = false} = {},
) {
  let inbox: string | undefined
  let held: (() => void)[] | undefined
  let pause = () => {}
  const paused = new Promise<void>((resolve) => {
    pause = resolve
  })

  const {url} = await startProxy(server, (client, upstream) => {
    splitOperations(client, (line, bytes) => {
      if (!inbox && pattern.test(line)) {
        inbox = line.split(' ')[2]
        held = []
        pause()
      }
      if (held) held.push(() => upstream.write(bytes))
      else upstream.write(bytes)
    })
    splitOperations(upstream, (line, bytes) => {
      const isAnswer = inbox !== undefined && line.split(' ')[1] === inbox
      if (!losesAnswer || !isAnswer) client.write(bytes)
    })
  })

  const resume = () => {
    for (const send of held ?? []) send()
    held = undefined
  }
  return {url, paused, resume}
}

export const RESTORE_CHUNK = /^PUB \$JS\.SNAPSHOT\.RESTORE\./
export const RESTORE_END = /^PUB \$JS\.SNAPSHOT\.RESTORE\..* 0$/
