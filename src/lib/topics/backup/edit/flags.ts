import {
  countFlag,
  Flags,
  type FlagValues,
  repeatable,
  sequenceFlag,
  textFlag,
} from '#core/flags/flags.ts'

const A_TIME = 'an RFC 3339 time, or a duration back from now'

export const editFlags = {
  'first-seq': sequenceFlag({summary: 'Keep messages from this sequence on'}),
  'last-seq': sequenceFlag({summary: 'Keep messages up to and including this sequence'}),
  after: textFlag('TIME', `Keep messages from this time on: ${A_TIME}`),
  before: textFlag('TIME', `Keep messages before this time: ${A_TIME}`),
  subject: repeatable('SUBJECT', 'Keep messages on this subject, which may have wildcards', {
    isOneSubject: true,
  }),
  'exclude-subject': repeatable('SUBJECT', 'Drop messages on this subject', {isOneSubject: true}),
  header: repeatable('NAME[:VALUE]', 'Keep messages with this header'),
  'exclude-header': repeatable('NAME[:VALUE]', 'Drop messages with this header'),
  'payload-match': repeatable('REGEX', 'Keep messages whose body matches this regular expression'),
  'exclude-payload-match': repeatable('REGEX', 'Drop messages whose body matches'),
  'last-per-subject': countFlag({
    summary: 'Keep only the newest matching messages of each subject',
  }),
  'kv-compact': Flags.boolean({
    summary: 'Keep only the newest revision of each key of a bucket, and no deleted keys',
  }),
  renumber: Flags.boolean({summary: 'Number the messages from 1, and drop all consumers'}),
  obfuscate: Flags.boolean({
    summary: 'Replace names, subjects and header values with hashes, and bodies with zeros',
  }),
  'obfuscation-key': textFlag('FILE', 'Obfuscate with the secret of an earlier key file'),
  'dry-run': Flags.boolean({summary: 'Show the report, and write nothing'}),
}

export type EditFlags = FlagValues<typeof editFlags>

export const isObfuscating = (flags: EditFlags): boolean =>
  flags.obfuscate === true || flags['obfuscation-key'] !== undefined

/**
 * The flags of an edit, as backup.json records them. An obfuscated backup lacks the values of the
 * repeatable ones: subjects, headers and parts of bodies.
 */
export function listOptions(flags: EditFlags): string[] {
  const isObfuscated = isObfuscating(flags)
  const recorded: EditFlags = {...flags, obfuscate: isObfuscated, 'obfuscation-key': undefined}

  return (Object.keys(editFlags) as (keyof EditFlags)[]).flatMap((name) => {
    const value = recorded[name]
    if (value === undefined || value === false) return []
    if (value === true) return [`--${name}`]
    if (!Array.isArray(value)) return [`--${name}=${value}`]
    return isObfuscated ? [`--${name}`] : value.map((one) => `--${name}=${one}`)
  })
}
