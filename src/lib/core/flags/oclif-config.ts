import type {Config} from '@oclif/core'

/**
 * The parts of oclif's Config that a single command needs. Config.load() takes 13 ms to find
 * plugins, the shell and themes.
 */
export const config = {
  bin: 'nats',
  name: 'nats',
  version: VERSION,
  topicSeparator: ' ',
  pjson: {oclif: {}},
  plugins: new Map(),
  runHook: async () => ({successes: [], failures: []}),
  scopedEnvVar: () => undefined,
  scopedEnvVarKey: (name: string) => name,
  scopedEnvVarKeys: () => [],
} as unknown as Config
