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
  declarations: Asset[]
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
    [...folders].flatMap((folder) => findSkippedFiles(folder, manifests, reporter)),
  )
  return manifests.filter((one) => !skipped.has(one))
}

function withoutValueFiles<T extends FileCandidate>(all: T[], reporter: Reporter): T[] {
  const values = new Set(
    all.flatMap(({file, valueFiles}) =>
      valueFiles.map(realPath).filter((value) => value !== realPath(file)),
    ),
  )
  return all.filter(({file, path, declarations}) => {
    if (file === path || !values.has(realPath(file))) return true
    if (declarations.length > 0) {
      reporter.notice(`${file}: used only as the value of a key; to apply it too, add -f ${file}`)
    }
    return false
  })
}

/**
 * Returns all files in the subfolders of a folder if another argument names some of them, as in
 * `-f nats -f nats/envs/prod.yaml`, and otherwise none. The named files are still read, in the
 * place of their own argument. The unnamed ones count as files of other environments if their
 * subfolder overrides something at the top level of the folder.
 *
 * @throws UsageError for an unnamed file in any other subfolder
 */
function findSkippedFiles(
  folder: string,
  all: FileCandidate[],
  reporter: Reporter,
): FileCandidate[] {
  // Undefined for a file at the top level of the folder.
  const subfolderName = ({file}: FileCandidate) => relative(folder, file).split(sep).slice(0, -1)[0]
  const ofFolder = all.filter(({path}) => path === folder)
  const inSubfolders = ofFolder.filter(subfolderName)
  const ofInnerArguments = all.filter(({path}) =>
    resolve(path).startsWith(join(resolve(folder), sep)),
  )
  const namedFiles = new Set(ofInnerArguments.filter(subfolderName).map(({file}) => resolve(file)))
  if (namedFiles.size === 0) return []

  const topLevelTitles = new Set(
    ofFolder
      .filter((one) => !subfolderName(one))
      .flatMap(({declarations}) => declarations.map(formatAssetTitle)),
  )
  const environmentFolders = new Set(
    inSubfolders
      .filter(({declarations}) =>
        declarations.some((one) => topLevelTitles.has(formatAssetTitle(one))),
      )
      .map(subfolderName),
  )

  const unnamed = inSubfolders.filter(({file}) => !namedFiles.has(resolve(file)))
  const ambiguous = unnamed.find((one) => !environmentFolders.has(subfolderName(one)))
  if (ambiguous) {
    // It may be a part of the configuration, or belong to another environment.
    throw new UsageError(
      `-f is ambiguous: it does not name ${ambiguous.file}, but names other files in the subfolders of ${folder}`,
      `to include the file, add it or its folder with -f; to exclude it, list the files in ${folder} instead of the folder`,
    )
  }

  if (unnamed.length > 0) {
    reporter.notice(
      `ignored files of other environments: ${unnamed.map(({file}) => file).join(', ')}`,
    )
  }

  return inSubfolders
}

function realPath(file: string): string {
  try {
    return realpathSync(file)
  } catch {
    // Reading the file has reported the error.
    return resolve(file)
  }
}
