import {purgeStream} from '#core/jetstream/api/destructive/requests.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {counted} from '#core/output/human.ts'
import {withPromptTarget} from '#core/output/prompt/questions.ts'
import type {SetupContext} from '../workload/workload.ts'

/** Reports the purge only here, because a benchmark can be refused before it. */
export async function purgeAndReport(
  {api, announcement, reporter}: Omit<SetupContext, 'plan'>,
  {config, state}: StreamInfo,
): Promise<void> {
  if (state.messages > 0) {
    const messages = counted(state.messages, 'message')
    reporter.notice(withPromptTarget(`Purging ${messages} from stream ${config.name}`))
  }
  await purgeStream(api, config.name, {}, announcement)
}
