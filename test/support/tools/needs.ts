import {debianSource} from '#topics/server-run/apt.ts'
import {skipCurrent} from '../runner.ts'
import {findProgram} from './programs.ts'

/** Skips the running test unless one of the programs is in PATH. */
export function needProgram(...names: string[]): void {
  if (!findProgram(...names)) skipCurrent(`no ${names.join(' or ')} on this machine`)
}

export const isDebian = (await debianSource()) !== undefined

/** Skips the running test on other systems. */
export function needDebian(): void {
  if (!isDebian) skipCurrent("no source of Debian's packages on this machine")
}
