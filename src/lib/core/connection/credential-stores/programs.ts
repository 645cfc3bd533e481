import {execFile} from 'node:child_process'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import {findStoredUser} from './nsc-store.ts'

class NotInstalledError extends CliError {}

/**
 * Runs a program that stores credentials.
 *
 * @param where the setting in errors
 */
export function runCredentialProgram(
  where: string,
  program: string,
  args: string[],
  hint?: string,
): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, {timeout: 30_000}, (error, stdout, stderr) => {
      if (!error) return resolve(stdout)
      if (error.code === ('ENOENT' as unknown)) {
        return reject(
          new NotInstalledError(`${where}: ${program} is not installed or not in PATH`, {
            exitCode: ExitCode.Usage,
            hint,
          }),
        )
      }
      reject(new CliError(`${where}: ${program} failed: ${stderr.trim() || error.message}`))
    })
  })
}

/**
 * The output of `nsc generate profile`: the credentials file of a user, and the servers of the
 * operator. Without nsc, `readCredentials` replaces the file.
 */
type Profile = {
  user_creds?: unknown
  operator?: {service?: unknown} | null
  readCredentials?: () => string
}

type Setting = {value: string}

/** nsc runs once for a setting. */
const profiles = new WeakMap<Setting, Promise<Profile>>()

/** @param setting `nsc://OPERATOR/ACCOUNT/USER`; the scheme is optional */
function loadProfileOnce(where: string, setting: Setting): Promise<Profile> {
  const {value} = setting
  return profiles.getOrInsertComputed(setting, () =>
    loadProfile(where, value.includes('://') ? value : `nsc://${value}`),
  )
}

async function loadProfile(where: string, url: string): Promise<Profile> {
  let text: string
  try {
    text = await runCredentialProgram(where, 'nsc', ['generate', 'profile', url])
  } catch (error) {
    if (!(error instanceof NotInstalledError)) throw error
    const {readCredentials, servers} = findStoredUser(where, url)
    return {readCredentials, operator: {service: servers}}
  }

  try {
    const {user_creds, operator} = parsePlainJson(text) as Profile
    return {user_creds, operator}
  } catch {
    return {}
  }
}

/** The path of the credentials file, or a function that reads the credentials. */
export async function credsOfNsc(where: string, setting: Setting) {
  const {user_creds: path, readCredentials} = await loadProfileOnce(where, setting)
  if (readCredentials) return readCredentials
  if (typeof path === 'string' && path !== '') return path
  throw new CliError(`${where}: nsc has no credentials for ${setting.value}`, {
    hint: 'see `nsc describe user`',
  })
}

/** The servers of the user's operator, separated by commas. */
export async function serversOfNsc(where: string, setting: Setting): Promise<string> {
  const service = (await loadProfileOnce(where, setting)).operator?.service
  return (Array.isArray(service) ? service : [service])
    .filter((url) => typeof url === 'string')
    .join(',')
}
