import type {Context} from '../context-store/context.ts'
import {SETTINGS, type SettingName} from './table.ts'

type ContextSetting = {name: SettingName; env?: string; key: keyof Context}

/** These are saved too, but say nothing about the servers or the login. nsc has no flag. */
const OTHERS = ['colors', 'minimal-requests', 'nsc']

/** The settings that belong to a context, and must not be mixed with those of another one. */
export const contextSettings = Object.entries(SETTINGS).flatMap(([name, declaration]) =>
  'key' in declaration && !OTHERS.includes(name) ? ({name, ...declaration} as ContextSetting) : [],
)
