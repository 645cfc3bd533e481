import {listContexts} from '#core/connection/context-store/store.ts'
import {shownServers} from '#core/connection/settings/shown-urls.ts'
import {isSystemStream} from '#core/jetstream/api/name.ts'
import {listPlugins} from '#topics/plugins/find.ts'
import type {NameQuery} from './kinds.ts'
import type {Candidate} from './shells.ts'

/** Names from the configuration and this program. */
const local = {
  context: () =>
    listContexts().contexts.map(({name, context}) => ({
      value: name,
      about: context.description || shownServers(context.url),
    })),
  server: servers,
  plugin: () => {
    const registered = listPlugins().filter((plugin) => plugin.registered)
    return registered.map(({name, summary}) => ({value: name, about: summary}))
  },
  schema: async () => {
    const {messageTypes} = await import('#topics/schema/types.ts')
    return messageTypes.map((value) => ({value}))
  },
  task: async () => {
    const {TASKS} = await import('#topics/auth/account/tasks.ts')
    return Object.entries(TASKS).map(([name, {form, summary}]) => ({
      value: form ? `${name}:` : name,
      about: summary,
    }))
  },
  error: async () => {
    const {readErrorCodes} = await import('#topics/errors/table.ts')
    return readErrorCodes().map(({error_code, description}) => ({
      value: `${error_code}`,
      about: description,
    }))
  },
}
const isLocal = (kind: NameQuery['kind']): kind is keyof typeof local => kind in local

/**
 * Kinds of names in the store of operators. The code that reads the store is loaded only for them.
 */
const inStore = ['operator', 'auth account', 'user', 'role'] as const
const isInStore = (kind: NameQuery['kind']): kind is (typeof inStore)[number] =>
  inStore.some((known) => known === kind)

/** Returns the existing names of a kind, or none if they cannot be read. */
export async function names(question: NameQuery): Promise<Candidate[]> {
  try {
    const {kind} = question
    if (isLocal(kind)) return await local[kind]()
    if (isInStore(kind)) return (await import('./auth-names.ts')).authNames[kind](question.given)

    const {liveNames} = await import('./live.ts')
    const found = await liveNames(kind, question)

    // Streams of buckets are only offered after the first letter.
    const wanted =
      kind === 'stream' && !question.word ? found.filter((name) => !isSystemStream(name)) : found
    return wanted.map((value) => ({value}))
  } catch {
    return []
  }
}

/** The servers of all contexts, except URLs with a password or token. */
function servers(): Candidate[] {
  const urls = listContexts().contexts.flatMap(({name, context}) =>
    context.url.split(',').map((url) => ({value: url.trim(), about: `context ${name}`})),
  )
  const unique = new Map(
    urls.filter(({value}) => value && !value.includes('@')).map((url) => [url.value, url]),
  )
  return [...unique.values()]
}
