import type {NatsCommand} from '#core/command.ts'

/** What main.ts loads beside commands. The npm package has a file for each of them. */
export const parts = {
  complete: () => import('../completion/complete.ts'),
  guide: () => import('../help/guide.ts'),
  help: () => import('../help/help.ts'),
  'help-json': () => import('../help/help-json.ts'),
  'help-llm': () => import('../help/help-llm.ts'),
  names: () => import('../completion/names.ts'),
  'old-form': () => import('#topics/bench/commands/old-form.ts'),
  plugins: () => import('#topics/plugins/plugins.ts'),
  stdout: () => import('#core/output/stdout.ts'),
}

export type Part = keyof typeof parts

/** Loads a part such as `help`, or a command such as `commands/context/add`. */
export type Load = {
  <Name extends Part>(name: Name): ReturnType<(typeof parts)[Name]>
  (name: `commands/${string}`): Promise<{default: typeof NatsCommand}>
}
