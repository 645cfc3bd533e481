import type {GivenWords} from './line.ts'

/**
 * The kinds of names that can be completed, each with the arguments and flags that take them.
 * Entries are separated by commas, and have the form `[SCOPE] NAME`:
 * - NAME is an argument (`stream`), a flag (`--preferred`), or the placeholder that help shows for
 *   the value of a flag (`STREAM`).
 * - SCOPE is the ID of a command or topic, to which the entry is restricted. So `kv:add bucket` is
 *   the argument `bucket` of `nats kv add`, and `kv BUCKET` applies to all commands of `nats kv`.
 * The entry with the longest scope takes precedence.
 *
 * `server` is an address, `member` the name of a server of the system, `topic` a command or topic
 * of this program, `stream subject` one in the configuration of a stream, and `new` a name that
 * does not exist yet.
 */
const ENTRIES_BY_KIND = {
  stream: 'stream, export names, stream:copy source, subscribe --stream, STREAM',
  new: `
    stream:add stream, consumer:add consumer, consumer --target, server:mappings source, server:mappings dest,
    server:mappings subject, stream --subjects, --add-subject, publish --reply, --republish-destination, --transform-destination,
    kv:add bucket, kv:create key, object:add bucket, context:add name, context:copy name, plugins:register name,
    server:check:exporter --host, server:request --host, server:run --cluster, server:exec --cluster,
    stream:restore --name, backup:restore --name, backup:restore --subjects,
    auth:operator:add name, auth:operator:restore name, auth:operator:keys:rm key, auth:account:add account,
    auth:account:imports:kv prefix, auth:account:exports:add name, auth:account:exports:add subject,
    auth:account:imports:add name, auth:account:keys:add role, auth:account:mappings source,
    auth:account:mappings weight, auth:account:mappings cluster, auth:user:add name, auth:init name,
    auth:account:imports:kv bucket, service:serve name, service:serve --endpoint, apply --account, diff --account,
    backup:lookup values, backup:edit --header, backup:edit --exclude-header`,
  consumer: 'consumer, consumer:copy source, CONSUMER, subscribe --durable',
  group: 'group',
  peer: 'peer, --preferred',
  subject: 'subject, subjects, stream:subjects filter, SUBJECT, SUBJECTS',
  'stream subject': '--remove-subject',
  'kv bucket': `
    kv bucket, kv:diff first, kv:diff second, kv BUCKET, bench:kv BUCKET, server:check:kv BUCKET,
    auth:account:exports:kv bucket`,
  key: 'key, server:check:kv KEY, kv:del PATTERN',
  'object store': 'object bucket, bench:object BUCKET',
  object: 'object file, object name',
  context: 'context name, context:copy source, --context, --control-context',
  server: '--server, --server-b',
  plugin: 'plugins:rm name, plugins:run name',
  error: 'errors code',
  topic: 'cheat topic',
  schema: 'schema schema, schema:request --schema',
  member: `
    server server, server:config:reload id, top name, server:check SERVER, server --host, server --server-name,
    server:request --name`,
  cluster: 'server --cluster, audit --cluster',
  account: 'server account, server --account, server ACCOUNT, events ACCOUNT',
  operator: 'OPERATOR, auth operator, auth:operator name',
  file: `
    auth:operator:restore input, auth:operator:backup output, auth:operator:import token, auth:operator:import key,
    auth:account:query output, auth:explain target, auth:nkey key, auth:nkey recipient, auth:nkey sender,
    auth:nkey signature, jwt jwt, auth:jwt jwt,
    plugins:run arguments, --schema, --reply-schema, file, archive, files, plan, command,
    FILE, PATH, LOCATION, object:put file, keyfile`,
  'auth account': 'auth account, auth:account ACCOUNT, auth:account:imports:kv source',
  role: 'auth:account:keys key, auth:account:keys:edit role, auth ROLE',
  user: 'auth:user name',
  task: 'TASK',
  service: 'service',
  instance: 'service id, service --id',
  endpoint: 'endpoint',
  folder:
    'stream:restore file, backup:restore:stream file, backup:edit source, dir, directory, target, FOLDER, DIRECTORY',
}
type NameKind = keyof typeof ENTRIES_BY_KIND

const KIND_BY_ENTRY = new Map(
  Object.entries(ENTRIES_BY_KIND).flatMap(([kind, entries]) =>
    entries.split(',').map((entry) => [entry.trim(), kind as NameKind] as const),
  ),
)

/** The kind of names to complete, the word at the cursor, and the other arguments and flags. */
export type NameQuery = {
  kind: Exclude<NameKind, 'file' | 'folder' | 'topic' | 'new'>
  word: string
  given: GivenWords
}

/**
 * The kind of names that an argument (`stream`) or the value of a flag (`--mirror`, in help
 * `STREAM`) takes.
 *
 * @param id the command, such as `stream:cluster:step-down`
 * @returns undefined for other text
 */
export function findNameKind(id = '', name: string, helpValue = name): NameKind | undefined {
  const words = id.split(':')
  // For `kv:add`, these are 'kv:add ' and 'kv ', each with the space that separates it from NAME.
  const scopes = words.map((_, i) => `${words.slice(0, words.length - i).join(':')} `)
  const keys = [...scopes, ''].flatMap((scope) => [scope + name, scope + helpValue])
  return keys.map((key) => KIND_BY_ENTRY.get(key)).find(Boolean)
}
