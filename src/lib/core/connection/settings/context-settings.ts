import {booleanSettings, type SettingName, textSettings} from './settings.ts'

/** The settings that belong to a context, and must not be mixed with those of another one. */
export const contextSettings: {name: SettingName; env?: string; key: string}[] = Object.entries({
  ...textSettings,
  tlsfirst: booleanSettings.tlsfirst,
}).flatMap(([name, names]) =>
  'key' in names && name !== 'colors' ? {name: name as SettingName, ...names} : [],
)
