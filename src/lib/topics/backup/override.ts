import {UsageError} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {applyFlags} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {checkSubject} from '#core/message/subject.ts'

export type Overrides = {
  /** Replaces the whole configuration. */
  file?: Json
  name?: string
  subjects?: string[]
  cluster?: string
  tags?: string[]
  replicas?: number
}

/**
 * Changes the configuration of a backup before it is restored.
 *
 * @throws UsageError for an invalid name or subject, or if only the file has another name
 */
export function overrideConfig(saved: StreamConfig, overrides: Overrides): StreamConfig {
  const {file, name = saved.name, subjects, cluster, tags, replicas} = overrides
  if (overrides.name !== undefined) checkName('stream', name)
  if (file?.name !== undefined && file.name !== saved.name && file.name !== name) {
    const expected = name === saved.name ? 'the name in the backup' : '--name'
    throw new UsageError(
      `--config: the stream name ${JSON.stringify(file.name)} differs from ${expected}, "${name}"`,
      `to restore under that name, pass --name ${quoteForShell(String(file.name))}`,
    )
  }

  const renamed: StreamConfig = {...(file ?? saved), name}
  const config = applyFlags(renamed, {cluster, tag: tags, replicas}, STREAM_FIELDS)
  if (!subjects) return config

  if (config.mirror) {
    throw new UsageError(
      `--subjects: ${quote(saved.name)} is a mirror, which cannot have subjects`,
      'omit --subjects',
    )
  }

  return {...config, subjects: subjects.flatMap(splitSubjects)}
}

const splitSubjects = (list: string): string[] =>
  list.split(',').map((subject) => checkSubject(subject.trim(), '--subjects:', {wildcards: true}))
