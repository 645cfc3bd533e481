/** What main.ts loads beside commands. The npm package has a file for each of them. */
export const parts: {[name: string]: () => unknown} = {
  complete: () => import('./completion/complete.ts'),
  guide: () => import('./help/guide.ts'),
  help: () => import('./help/help.ts'),
  'help-json': () => import('./help/help-json.ts'),
  'help-llm': () => import('./help/help-llm.ts'),
  names: () => import('./completion/names.ts'),
  'old-form': () => import('./lib/topics/bench/commands/old-form.ts'),
  plugins: () => import('./lib/topics/plugins/plugins.ts'),
  stdout: () => import('./lib/core/output/stdout.ts'),
}
