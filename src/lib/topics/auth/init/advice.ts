import {quoteForShell, shellLine} from '#core/base/text.ts'
import {isStdout, readNamedText, statIfExists} from '#core/os/files.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import type {Part, Setup} from './setup.ts'

const LOOPBACK_PORT = /^(?:nats|tls):\/\/(?:localhost|127(?:\.\d+){3}|\[::1\]):(\d+)$/i

export function renderSummary(operatorName: string, {created, unchanged}: Setup): string {
  const sections = [
    {title: 'Created', rows: groupByKind(created)},
    {title: 'Unchanged', rows: groupByKind(unchanged)},
  ].filter(({rows}) => rows.length > 0)
  return renderRecord(`Operator ${operatorName} is ready`, sections)
}

const groupByKind = (parts: Part[]): Row[] =>
  [...new Set(parts.map(({kind}) => kind))].map((kind) => [
    kind,
    parts.filter((part) => part.kind === kind).map(({name}) => name),
  ])

/** The lines that tell the user how to start a server, and how to log in. */
export function listNextSteps(operatorName: string, configFile: string, urls: string[]): string[] {
  const file = isStdout(configFile) ? 'FILE' : quoteForShell(configFile)
  const portFlag = renderPortFlag(urls)
  const trial = shellLine`nats server run --operator ${operatorName}`
  // An existing file is kept, and may have no folder. Beside one, the flag is a fatal error.
  const isFile = !isStdout(configFile) && statIfExists(configFile)?.isFile()
  const lacksFolder = isFile && !/^[^#\n]*store_?dir/im.test(readNamedText(configFile))
  const storeFlag = lacksFolder ? ' --store_dir data' : ''
  return [
    `start a server with it: nats-server -c ${file}${storeFlag}${portFlag}, or to try it: ${trial}${portFlag}`,
    `then log in: ${shellLine`nats rtt --context ${operatorName}`}`,
  ]
}

/**
 * Returns ` --port N` for the first loopback URL with a port, unless that is the default. Another
 * host may be a load balancer, with a port of its own. A port in the configuration would compete
 * with a `listen` that the user adds.
 */
function renderPortFlag(urls: string[]): string {
  const port = urls.map((url) => LOOPBACK_PORT.exec(url)?.[1]).find(Boolean)
  return port && port !== '4222' ? ` --port ${port}` : ''
}
