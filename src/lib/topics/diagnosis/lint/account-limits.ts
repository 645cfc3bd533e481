import type {AccountInfo} from '#core/jetstream/api/requirements.ts'
import {listNearLimits} from '#topics/account/info.ts'
import type {StreamFacts} from './setup.ts'

/** Finds the limits that an account is near. It is full if a usual message no longer fits. */
export class AccountLimitCheck {
  /** The largest average size of the messages of a stream, with all replicas. */
  private readonly messageSizes = {storage: 1, memory: 1, streams: 1}

  addStream({config, state}: StreamFacts['stream']): void {
    const space = config.storage === 'memory' ? 'memory' : 'storage'
    const size = (Number(state.bytes) / Number(state.messages)) * (config.num_replicas || 1)
    if (size > this.messageSizes[space]) this.messageSizes[space] = size
  }

  findProblems(account: AccountInfo) {
    return listNearLimits(account).map(({what, text, freeBytes}) =>
      freeBytes < this.messageSizes[what]
        ? ({severity: 'critical', evidence: `${text}; new messages are refused`} as const)
        : ({severity: 'warning', evidence: text} as const),
    )
  }
}
