import {isSecretName, MASK, maskSecrets} from '#core/base/secrets.ts'

/** A saved setting that gets another value. An empty or missing value means that it is not set. */
export type ReplacedSetting = {
  name: string
  old?: string
  new?: string
  /** Whether the user gave the new value, so that it needs no hint. */
  isNamed?: boolean
}

/** What a command replaces in something that exists. */
export type Replacement = {
  /** `context "prod"` */
  title: string
  settings: ReplacedSetting[]
  /** How to keep the settings. */
  hint?: string
  /** Why the change will be refused, and what to do. It is shown in place of the hint. */
  obstacle?: string
}

/** `max_deliver: 5 → -1`, without secrets. */
export function describeSetting({name, old, new: fresh}: ReplacedSetting): string {
  const show = (value?: string) => {
    if (!value) return 'none'
    return isSecretName(name) ? MASK : maskSecrets(value)
  }
  return `${name}: ${show(old)} → ${show(fresh)}`
}

export function describeReplacement(replacement: Replacement): string {
  const {title, settings, hint, obstacle} = replacement
  const lines = settings.map(describeSetting)
  if (obstacle) lines.push(obstacle)
  else if (hint && settings.some(({isNamed}) => !isNamed)) lines.push(hint)
  return [`this replaces settings of ${title}:`, ...lines].join('\n  ')
}
