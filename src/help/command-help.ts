import {expandExamples, toTypedCommand} from '#core/base/flag-words.ts'
import {usage} from '#core/flags/syntax.ts'
import {wrap} from '#core/output/layout/wrap.ts'
import {columns} from '#core/output/terminal.ts'
import {type Command, type Flag, withoutHidden} from './declarations.ts'
import {chooseExamples} from './examples.ts'
import {groupFlags} from './flag-groups.ts'
import {findGuide} from './guides.ts'
import {listing, measureNames, type Parts, paragraph, type Row, section} from './layout.ts'

export function commandHelp(command: Command): Parts {
  const groups = groupFlags(command)
  const widest = measureNames(groups.flatMap(({flags}) => flags.map(flagRow)))
  return [
    `${command.summary}.`,
    section('Usage', [usage(command)]),
    command.description && paragraph(command.description),
    argumentListing(command),
    ...groups.map(({title = 'Flags', flags}) => listing(title, flags.map(flagRow), widest)),
    section('Examples', expandExamples(command)),
    aliasLine(command.aliases.map((alias) => alias.slice(alias.lastIndexOf(':') + 1))),
    guideLine(command.id),
    'Connection flags (--server, --context, --creds, …): nats help flags',
  ]
}

export function shortCommandHelp(
  command: Command,
  globalFlags: Command['flags'],
  argumentSection?: Parts[number],
): Parts {
  const {id, summary, flags, commonFlags} = command
  const shown =
    commonFlags?.map((name) => flags[name] ?? globalFlags[name]!) ?? withoutHidden(flags)
  const width = columns() - 2
  return [
    paragraph(`${summary}.`),
    section('Usage', wrap(usage(command), width)),
    argumentSection,
    listing(commonFlags ? 'Common flags' : 'Flags', shown.map(shortFlagRow)),
    section('Examples', chooseExamples(expandExamples(command), width)),
    `${commonFlags ? 'All flags and details' : 'Details'}: nats ${toTypedCommand(id)} --help`,
  ]
}

export const argumentListing = ({args}: Command) =>
  listing(
    'Arguments',
    withoutHidden(args).map(({name, description}) => [name.toUpperCase(), description ?? '']),
  )

export function guideLine(id: string): string | undefined {
  const name = findGuide(id)
  return name && `Guide: nats help ${name}`
}

export const aliasLine = (aliases: string[]) =>
  aliases.length > 0 && `Also known as: ${aliases.join(', ')}`

/** In characters of `a|b|c`. Longer lists of values are part of the description instead. */
const MAX_VALUES_LENGTH = 100
/** -h leaves out longer lists of values. */
const MAX_SHORT_VALUES_LENGTH = 50

export function flagRow(flag: Flag): Row {
  const long = `--${flag.allowNo ? '[no-]' : ''}${flag.name}`
  const values = flag.options?.join('|')
  const shown = values && values.length <= MAX_VALUES_LENGTH ? values : (flag.helpValue ?? 'VALUE')
  const value = flag.type === 'option' ? ` ${shown}` : ''
  // A value can be called `default`, and "(default default)" would say nothing.
  const isObvious = flag.default === undefined || flag.default === 'default'
  const fallback = isObvious ? '' : ` (default ${flag.default})`
  return [
    `${flag.char ? `-${flag.char}, ` : '    '}${long}${value}`,
    `${flag.summary ?? ''}${fallback}`,
  ]
}

/** Leaves out the details after a semicolon that is not in parentheses. */
function shortFlagRow({options, summary, ...flag}: Flag): Row {
  return flagRow({
    ...flag,
    options: options && options.join('|').length <= MAX_SHORT_VALUES_LENGTH ? options : undefined,
    summary: summary?.replace(/; (?![^(]*\)).*/s, ''),
  })
}
