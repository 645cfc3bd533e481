// Reads the levels of a command from this process.
import {parsePlainJson} from '#core/base/json.ts'
import {readExecSession} from './context-store/exec.ts'
import {findContext, readSelectedContext} from './context-store/store.ts'
import type {LineFlags, Parent, Variables} from './inheritance.ts'
import {type Choice, chooseLevels} from './levels.ts'

/** The variable with a `Parent` as JSON. The installers recognize this program by its name. */
export const PARENT_VARIABLE = 'NATS_SHELL_CONTEXT'

export const parseParent = (json: string) => parsePlainJson(json) as Parent

/** @throws any error of the context */
export function chooseForLine(line: LineFlags): Choice {
  const {env} = process
  const json = env[PARENT_VARIABLE]
  const parent = json ? parseParent(json) : undefined
  // From here on, a responder is like any other parent.
  for (const [name, value] of Object.entries(parent?.unsetVariables ?? {})) env[name] ||= value
  return chooseLevels(
    {line, env, parent, isInExec: readExecSession() !== undefined},
    {find: findContext, selected: readSelectedContext},
  )
}

/** The variables of this process that apply to a command. */
export const variablesOf = ({ignored}: Choice): Variables =>
  ignored.length === 0
    ? process.env
    : {...process.env, ...Object.fromEntries(ignored.map((name) => [name, undefined]))}
