import {NotFoundError, UsageError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import {quote} from '#core/base/text.ts'
import {Args} from '#core/flags/flags.ts'
import {subjectMapping} from '#core/message/subject-mapping.ts'
import {formatNumber} from '#core/output/human.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import {askText} from '#core/output/prompt/ask.ts'
import {insertHashes} from '../jwt/account-hash.ts'
import type {Mapping, Mappings} from '../jwt/claims.ts'

const SOURCE_DESCRIPTION = 'Subject that messages are published to'
export const sourceArg = Args.string({description: SOURCE_DESCRIPTION})
export const askSource = (): Promise<string> => askText(SOURCE_DESCRIPTION, 'SOURCE')

const EXAMPLE = '[{subject: new.orders, weight: 20, cluster: east}]'
const FIELDS = ['subject', 'weight', 'cluster']

/**
 * Reads mappings from YAML or JSON: a list of targets for each source.
 *
 * @param file its name in errors
 */
export async function parseMappings(text: string, file: string): Promise<Mappings> {
  const {YamlDocument} = await import('#core/documents/yaml.ts')
  const document = new YamlDocument(
    text,
    file,
    `give a list of targets for each source subject: orders: ${EXAMPLE}`,
  )

  const mappings: Mappings = {}
  for (const source of document.entries(document.root, 'a file of mappings').values()) {
    mappings[source.key] = document.items(source, source.key, EXAMPLE).map((item) => {
      const fields = document.entries(item, 'a target')
      document.checkKeys(fields, FIELDS, 'a target')
      const [subject, weight, cluster] = FIELDS.map((name) => {
        const field = fields.get(name)
        return field && document.text(field, name)
      })

      if (subject === undefined && !fields.has('subject')) {
        document.addFault(item.at, 'a target needs a subject')
      }

      if (weight !== undefined && !isWeight(weight)) {
        document.addFault(fields.get('weight')!.at, 'a weight must be a number from 1 to 100')
      }

      return {
        subject: subject ?? '',
        ...(weight ? {weight: Number(weight)} : {}),
        ...(cluster ? {cluster} : {}),
      }
    })
  }

  document.throwFaults()
  return mappings
}

/** Whether a text is a percentage above 0. */
export const isWeight = (text: string): boolean =>
  /^\d{1,3}$/.test(text) && Number(text) >= 1 && Number(text) <= 100

/** Checks own properties only, because a subject can be named `constructor`. */
const findTargets = (mappings: Mappings, source: string): Mapping[] | undefined =>
  Object.hasOwn(mappings, source) ? mappings[source] : undefined

/** The targets of a source subject. */
export function listDestinations(mappings: Mappings = {}, source: string): Mapping[] {
  const targets = findTargets(mappings, source)
  if (targets) return targets
  throw new NotFoundError(
    `mapping not found: ${quote(source)}`,
    didYouMean(source, Object.keys(mappings)),
  )
}

/** Servers read a missing weight as 100. */
export const getWeight = ({weight}: Mapping): number => weight || 100
const sumWeights = (targets: Mapping[]) =>
  targets.reduce((sum, target) => sum + getWeight(target), 0)

/** Adds targets to the mapping of a subject. Refuses mappings that servers would reject. */
export function withMapping(mappings: Mappings, source: string, added: Mapping[]): Mappings {
  const all = [...(findTargets(mappings, source) ?? []), ...added]
  // This throws for an invalid mapping. Any key will do to turn `{{account-hash()}}` into a token.
  for (const {subject} of added) subjectMapping(source, insertHashes(subject, 'any account'))
  const twice = all.find(
    ({subject}, i) => all.findIndex((other) => other.subject === subject) !== i,
  )
  if (twice) {
    throw new UsageError(
      `${quote(source)} would have the target ${quote(twice.subject)} twice; servers reject that`,
      'to change the weight or cluster, find the mapping with `nats auth account mappings ls` and remove it with `nats auth account mappings rm`',
    )
  }

  for (const cluster of new Set(all.map((mapping) => mapping.cluster ?? ''))) {
    const sum = sumWeights(all.filter((mapping) => (mapping.cluster ?? '') === cluster))
    if (sum > 100) {
      throw new UsageError(
        `the weights for ${quote(source)}${cluster && ` in cluster ${cluster}`} would add up to ${formatNumber(sum)}, but the maximum is 100`,
        'lower the weight, or find other mappings with `nats auth account mappings ls` and remove them with `nats auth account mappings rm`',
      )
    }
  }

  return {...mappings, [source]: all}
}

export function renderMapping(source: string, targets: Mapping[]): string {
  const rows = targets.flatMap((mapping): (Row | null)[] => [
    ['Source', source],
    ['Target', mapping.subject],
    ['Weight', getWeight(mapping)],
    ['Cluster', mapping.cluster || undefined],
    null,
  ])
  return renderRecord('Subject mappings', [
    {title: 'Configuration', rows: [...rows, ['Total weight', sumWeights(targets)]]},
  ])
}
