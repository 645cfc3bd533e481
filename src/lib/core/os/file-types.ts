import {accessSync, constants, statSync} from 'node:fs'
import {statIfExists} from './files.ts'

/** @throws if the path cannot be checked, for example without permission */
export const isFolder = (path: string): boolean => statIfExists(path)?.isDirectory() ?? false

/** Like `isFolder`, but false if the path cannot be checked. */
export function isVisibleFolder(path: string): boolean {
  try {
    return isFolder(path)
  } catch {
    return false
  }
}

export function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
