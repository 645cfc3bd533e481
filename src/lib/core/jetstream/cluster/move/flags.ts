import {Args, confirmationFlags, durationFlag} from '#core/flags/flags.ts'

export const peerArg = Args.string({
  description: 'Name or peer id of the server to leave; prompts in a terminal if omitted',
})

export const moveFlags = {
  wait: durationFlag({
    summary: 'How long to wait for the move to finish; 0 does not wait',
    default: 300_000,
    defaultHelp: async () => '5m',
  }),
  ...confirmationFlags,
}
