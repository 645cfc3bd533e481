import {execFile} from 'node:child_process'
import {CliError, ExitCode} from '../base/errors.ts'

/**
 * Runs a program that stores credentials.
 *
 * @param where the setting in errors
 */
export function runCredentialProgram(
  where: string,
  program: string,
  args: string[],
  hint: string,
): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, {timeout: 30_000}, (error, stdout, stderr) => {
      if (!error) return resolve(stdout)
      if (error.code === ('ENOENT' as unknown)) {
        return reject(
          new CliError(`${where}: ${program} is not installed or not in PATH`, {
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
 * operator.
 */
type Profile = {user_creds?: unknown; operator?: {service?: unknown} | null}

type Setting = {value: string}

/** nsc runs once for a setting. */
const profiles = new WeakMap<Setting, Promise<Profile>>()

/** @param setting `nsc://OPERATOR/ACCOUNT/USER`; the scheme is optional */
function loadProfileOnce(where: string, setting: Setting): Promise<Profile> {
  const {value} = setting
  const profile =
    profiles.get(setting) ?? loadProfile(where, value.includes('://') ? value : `nsc://${value}`)
  profiles.set(setting, profile)
  return profile
}

async function loadProfile(where: string, url: string): Promise<Profile> {
  const text = await runCredentialProgram(
    where,
    'nsc',
    ['generate', 'profile', url],
    'install nsc, or give a credentials file',
  )
  try {
    return (JSON.parse(text) as Profile | null) ?? {}
  } catch {
    return {}
  }
}

export async function credsOfNsc(where: string, setting: Setting): Promise<string> {
  const {user_creds: path} = await loadProfileOnce(where, setting)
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
