import type {Impact, ImpactOfFlags} from '#core/connection/settings/impact.ts'

/** The declarations of flags, arguments and commands in the help files of the build. */
export type Flag = {
  name: string
  type: 'boolean' | 'option'
  char?: string
  aliases?: string[]
  allowNo?: boolean
  helpValue?: string
  helpGroup?: string
  options?: string[]
  summary?: string
  hidden?: boolean
  multiple?: boolean
  variable?: string
  fallback?: string
  default?: unknown
}
export type Arg = {
  name: string
  description?: string
  required?: boolean
  multiple?: boolean
  hidden?: boolean
  options?: string[]
  default?: unknown
}
export type Command = {
  id: string
  aliases: string[]
  summary: string
  description?: string
  examples: string[]
  args: Record<string, Arg>
  flags: Record<string, Flag>
  commonFlags?: string[]
  contradictions?: {[flag: string]: string[]}[]
  exitCodes?: {[code: string]: string}
  impact: Impact
  impactOfFlags?: ImpactOfFlags
}

export const withoutHidden = <T extends Flag | Arg>(declared: Record<string, T>): T[] =>
  Object.values(declared).filter(({hidden}) => !hidden)
