import {findSystemContext, hasOwnLogin, withLoginOf} from '../settings/partner.ts'
import type {Settings} from '../settings/settings.ts'
import {withExecSystemLogin, withRunLogin} from './local-login.ts'

/** A login to the system account that the user has not given for this command. */
export type SystemLogin = {settings: Settings} & (
  | {from: 'server exec' | 'server run'}
  | {from: 'context'; context: string}
)

/**
 * The login of a local server, or else that of the context NAME-sys.
 *
 * @param options.despiteOwnLogin use NAME-sys even if a flag or variable has a login
 */
export function findSystemLogin(
  settings: Settings,
  {despiteOwnLogin = false} = {},
): SystemLogin | undefined {
  const ofExec = withExecSystemLogin(settings)
  if (ofExec) return {from: 'server exec', settings: ofExec}

  const mayUsePartner = despiteOwnLogin || !hasOwnLogin(settings)
  const context = mayUsePartner && findSystemContext(settings)
  if (context) return {from: 'context', context, settings: withLoginOf(context, settings)}

  const ofRun = withRunLogin(settings)
  return ofRun && {from: 'server run', settings: ofRun}
}
