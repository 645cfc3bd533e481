import {UsageError} from '#core/base/errors.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {Args, Flags, textFlag} from '#core/flags/flags.ts'

/** Flags of `apply` and `diff`. */
export const manifestFlags = {
  file: Flags.string({
    char: 'f' as const,
    multiple: true as const,
    multipleNonGreedy: true,
    helpValue: 'PATH',
    summary: 'File or folder to read, - for stdin (repeatable; later files override earlier ones)',
  }),
  account: textFlag('NAME', 'Read only the Kubernetes manifests for this account'),
  set: textFlag(
    'NAME',
    'Mark created resources as part of this set, and reset fields that have left its files',
  ),
  prune: Flags.boolean({
    summary: 'Delete the resources of the set that are no longer in the files',
  }),
}

/** Paths can be given without --file. */
export const manifestArgs = {
  files: Args.string({multiple: true, description: 'Files or folders to read, like --file'}),
}

/**
 * The paths of --file and of the arguments, in the order of the command line: later files override
 * earlier ones.
 *
 * @throws UsageError if there is none
 */
export function listPaths(raw: {type: string; flag?: string; input: string}[]): string[] {
  const paths = raw
    .filter(({type, flag}) => type === 'arg' || flag === 'file')
    .map(({input}) => input)
  if (paths.length === 0) {
    throw new UsageError('required flag --file not provided', 'name a file or folder: -f nats/')
  }
  return paths
}

/** @throws UsageError for --prune without --set */
export function needSet({prune, set}: {prune?: boolean; set?: string}): void {
  if (prune && set === undefined) {
    throw new UsageError(
      '--prune needs --set NAME',
      '--prune deletes only the resources that `apply --set NAME` created',
    )
  }
}

/**
 * The context whose server is used; undefined if a flag or variable names another server or domain.
 */
export function nameOfContext(settings: Settings): string | undefined {
  const places = [settings.server, settings['js-domain'], settings['js-api-prefix']]
  const isOther = places.some(
    (setting) => setting?.source.from === 'flag' || setting?.source.from === 'environment',
  )
  return isOther ? undefined : settings.context
}
