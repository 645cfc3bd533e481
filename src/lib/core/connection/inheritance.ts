// The "parent" of a command is the shell, or the `nats` that runs a plugin, a trigger or a
// --command. It sets variables such as NATS_URL for other clients, and lists them in a record. This
// file compares that record with the environment, to tell the parent's settings from the user's.
import {isSameAddress} from '#core/wire/server.ts'
import type {Context} from './context-store/context.ts'
import type {SavedContext} from './context-store/store.ts'
import {parseUnusedServers} from './settings/servers.ts'
import type {GivenFlags, SettingSource} from './settings/settings.ts'

export type Variables = {[name: string]: string | undefined}
export type LineFlags = GivenFlags & {server?: string; context?: string; 'no-context'?: boolean}

/** Where the first parent had a setting from. `environment` means that the user has set it. */
export type Origin = SettingSource['from']

/** A setting of the parent, by the name of its flag. Without `variable`, it is passed as a flag. */
export type Passed = {setting: string; value?: string | boolean; from: Origin; variable?: string}

/** The record of a parent. */
export type Parent = {
  /** The value that it gave NATS_CONTEXT. */
  named: string
  /** A copy of its context, which stays the same if the file or the selection changes. */
  saved?: SavedContext
  /** The file of the context that a command can name without leaving the parent's connection. */
  ownContextPath?: string
  /** All connection variables as the parent left them, also those without a value. */
  variables: (Passed & {variable: string})[]
  /** The connection flags of a shell that are not in variables. */
  flags?: Passed[]
  /** The flags that reach its servers, without a login. `key` is their name in a context. */
  route: (Passed & {key: keyof Context})[]
  /** It is a shell with --server, whose other flags are meant for that server. */
  isShellWithServer?: boolean
  /** The variables that a responder does not set, because other clients would follow them. */
  unsetVariables?: Variables
}

export type Inheritance = {
  parent: Parent
  /** The variables and flags that are still the parent's. */
  passed: Passed[]
  /** The settings for which the user or the parent's program has set a variable. */
  ofUser: string[]
  /** Whether the command gives another server than that of the parent, or removes NATS_URL. */
  hasOtherServer: boolean
}

/** A program that changes one of a pair means both, even if the other one has the same value. */
const PAIRS = [
  ['user', 'password'],
  ['jwt', 'seed'],
  ['tlscert', 'tlskey'],
]

export function readInheritance(parent: Parent, line: LineFlags, env: Variables): Inheritance {
  const {variables, flags = []} = parent
  const changed = variables.filter(({variable, value}) => (env[variable] || '') !== (value || ''))
  const ofProgram = changed
    .filter(({variable}) => env[variable])
    .flatMap(({setting}) => PAIRS.find((pair) => pair.includes(setting)) ?? setting)

  const present = variables.filter(({variable}) => env[variable])
  const isOfUser = ({setting, from}: Passed) =>
    from === 'environment' || ofProgram.includes(setting)
  // As flags, those of a shell would win over the variables that a program sets below it.
  const outranked = ofProgram.length > 0 ? variables.map(({setting}) => setting) : []

  const givesServer = Boolean(line.server) || changed.some(({setting}) => setting === 'server')
  return {
    parent,
    passed: [
      ...present.filter((one) => !isOfUser(one)),
      ...flags.filter(({setting}) => !outranked.includes(setting)),
    ],
    ofUser: present.filter(isOfUser).map(({setting}) => setting),
    hasOtherServer: givesServer && !isServerOf(parent, line.server || env.NATS_URL),
  }
}

function isServerOf({route}: Parent, urls = ''): boolean {
  const own = parseUnusedServers(String(route.find(({setting}) => setting === 'server')?.value))
  const given = parseUnusedServers(urls)
  return given.length > 0 && given.every((server) => own.some((one) => isSameAddress(one, server)))
}
