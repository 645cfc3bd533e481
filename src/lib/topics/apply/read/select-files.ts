import {realpathSync} from 'node:fs'
import {join, relative, resolve, sep} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type Asset, formatAssetTitle} from '../config/defaults.ts'

/** A file that an argument of the command line leads to. */
export type FileCandidate = {
  file: string
  /** The argument: the file itself, or a folder that contains it. */
  path: string
  found: Asset[]
  /** The files from which it reads values of keys. */
  valueFiles: string[]
}

/**
 * Leaves out the files in folders that are not meant as configuration: values of keys, and the
 * files of other environments.
 *
 * @throws UsageError if it is unclear whether a subfolder is meant
 */
export function selectFiles<T extends FileCandidate>(all: T[], reporter: Reporter): T[] {
  const manifests = withoutValueFiles(all, reporter)
  const folders = new Set(manifests.filter(({file, path}) => file !== path).map(({path}) => path))
  const skipped = new Set(
    [...folders].flatMap((folder) => findOverrides(folder, manifests, reporter)),
  )
  return manifests.filter((one) => !skipped.has(one))
}

function withoutValueFiles<T extends FileCandidate>(all: T[], reporter: Reporter): T[] {
  const values = new Set(
    all.flatMap(({file, valueFiles}) =>
      valueFiles.map(realPath).filter((value) => value !== realPath(file)),
    ),
  )
  return all.filter(({file, path, found}) => {
    if (file === path || !values.has(realPath(file))) return true
    if (found.length > 0) {
      reporter.notice(`${file}: used only as the value of a key; to apply it too, add -f ${file}`)
    }
    return false
  })
}

/**
 * The files to leave out of a folder if other arguments name files in its subfolders:
 * `-f nats -f nats/envs/prod.yaml`. Those are read in the place of their own argument. Other
 * subfolders that override the folder are for other environments.
 */
function findOverrides(folder: string, all: FileCandidate[], reporter: Reporter): FileCandidate[] {
  const subfolderName = ({file}: FileCandidate) => relative(folder, file).split(sep).slice(0, -1)[0]
  const own = all.filter(({path}) => path === folder)
  const nested = own.filter(subfolderName)
  const inner = all.filter(({path}) => resolve(path).startsWith(join(resolve(folder), sep)))
  const named = new Set(inner.filter(subfolderName).map(({file}) => resolve(file)))
  if (named.size === 0) return []

  const base = new Set(
    own.filter((one) => !subfolderName(one)).flatMap(({found}) => found.map(formatAssetTitle)),
  )
  const overriding = new Set(
    nested
      .filter(({found}) => found.some((one) => base.has(formatAssetTitle(one))))
      .map(subfolderName),
  )

  const others = nested.filter(({file}) => !named.has(resolve(file)))
  const unclear = others.find((one) => !overriding.has(subfolderName(one)))
  if (unclear) {
    // The first release read no subfolders, the second one all of them.
    throw new UsageError(
      `-f is ambiguous: it does not name ${unclear.file}, but names other files in the subfolders of ${folder}`,
      `to include the file, add it or its folder with -f; to exclude it, list the files in ${folder} instead of the folder`,
    )
  }

  if (others.length > 0) {
    reporter.notice(
      `ignored files of other environments: ${others.map(({file}) => file).join(', ')}`,
    )
  }

  return nested
}

function realPath(file: string): string {
  try {
    return realpathSync(file)
  } catch {
    // Reading the file has reported the error.
    return resolve(file)
  }
}
