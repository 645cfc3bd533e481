import {mkdtemp, rm, writeFile} from 'node:fs/promises'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {EXEC_VARIABLE, type ExecSession} from '../connection/context/exec.ts'
import {KEPT} from '../connection/context/store.ts'
import {textSettings} from '../connection/settings.ts'
import {configFolder} from '../os/platform.ts'
import {guard} from './processes.ts'

const LOGIN = ['user', 'password', 'token', 'creds', 'nkey', 'jwt', 'seed'] as const
const TLS = ['tlscert', 'tlskey', 'tlsca'] as const

type Started = {
  /** Separated by commas. */
  url: string
  /** Whether the servers have a configuration file, which can require a login. */
  isConfigured: boolean
}

/**
 * The environment of this process without the connection settings that are meant for other servers
 * than these.
 */
export function isolateEnvironment({url, isConfigured}: Started): NodeJS.ProcessEnv {
  const unused = [
    ...(isConfigured ? [] : LOGIN),
    ...(url.startsWith('tls:') ? [] : TLS),
    'socks-proxy' as const,
  ]
  const variables = [
    ...unused.map((name) => textSettings[name].env),
    'NATS_CONTEXT',
    KEPT,
    'NATS_SYSTEM_URL',
  ]

  const env: NodeJS.ProcessEnv = {...process.env, NATS_URL: url}
  for (const name of variables) delete env[name]
  return env
}

/**
 * Calls `run` with the environment for the command of `server exec`.
 *
 * @param password of the user `sys`, if the servers have one
 */
export async function withExecEnvironment<T>(
  started: Started,
  password: string | undefined,
  run: (env: NodeJS.ProcessEnv) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'nats-exec-'))
  const watch = guard({folder})
  try {
    const session: ExecSession = {
      configFolder: configFolder(),
      selectionFile: join(folder, 'context.txt'),
    }
    await writeFile(session.selectionFile, '')

    const env = isolateEnvironment(started)
    if (password !== undefined) {
      session.system = {
        ports: started.url.split(',').map((url) => Number(new URL(url).port)),
        password,
      }
      env.NATS_SYSTEM_URL = started.url.replaceAll('://', `://sys:${password}@`)
    }
    return await run({...env, [EXEC_VARIABLE]: JSON.stringify(session)})
  } finally {
    await rm(folder, {recursive: true, force: true})
    watch.release()
  }
}
