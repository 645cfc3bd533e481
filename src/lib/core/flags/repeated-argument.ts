// oclif refuses a repeatable argument after an optional one: `[STREAM] [SUBJECTS…]`. For such a
// command, `hideRepeatedArgument` changes the options before parsing, and `assignRepeatedArgument`
// corrects the result. Both do nothing for other commands.

type Arg = {multiple?: boolean; required?: boolean}
type Args = {[name: string]: Arg}

/** The position of the repeatable argument if it follows an optional one; -1 in all other cases. */
function findUnsupportedPosition(args: Args): number {
  const list = Object.values(args)
  const position = list.findIndex(({multiple}) => multiple)
  return list.slice(0, Math.max(0, position)).some(({required}) => !required) ? position : -1
}

/** Options for oclif without a repeatable argument, which accept any number of words instead. */
export function hideRepeatedArgument<O extends {args?: object}>(options: O): O {
  const args = (options.args ?? {}) as Args
  if (findUnsupportedPosition(args) < 0) return options
  const single = Object.entries(args).map(([name, arg]) => [name, {...arg, multiple: false}])
  return {...options, strict: false, args: Object.fromEntries(single)}
}

type Parsed = {args: object; raw: {type: string; input: string}[]}

/**
 * Changes `args` of the parsed line: assigns one word to each argument, and the remaining words to
 * the repeatable one. If there are too few, the last arguments get none.
 */
export function assignRepeatedArgument(declared: object = {}, {args, raw}: Parsed): void {
  const position = findUnsupportedPosition(declared as Args)
  const words = raw.filter(({type}) => type === 'arg').map(({input}) => input)
  if (position < 0 || words.length <= position) return
  const names = Object.keys(declared)
  const laterNames = names.slice(position + 1)
  // The repeatable argument leaves a word for each later one, but takes at least one itself.
  const end = Math.max(position + 1, words.length - laterNames.length)
  const later = laterNames.map((name, i) => [name, words[end + i]])
  Object.assign(args, {[names[position]!]: words.slice(position, end)}, Object.fromEntries(later))
}
