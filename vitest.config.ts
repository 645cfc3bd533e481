import {readFileSync} from 'node:fs'
import {availableParallelism} from 'node:os'
import {configDefaults, defineConfig} from 'vitest/config'
import {BaseSequencer, type TestSpecification} from 'vitest/node'
import {setEnvironment} from './test/support/environment.ts'

setEnvironment()

const {version} = JSON.parse(readFileSync('package.json', 'utf8'))

/**
 * On Windows: the unit tests but for those that need a Unix (a shell, links, modes, signals), and
 * the main path with real servers.
 */
const WINDOWS = {
  include: [
    'test/lib/**/*.test.ts',
    'test/program/{argv,systems,windows}.*',
    'test/scripts/smoke.*',
  ],
  exclude: [
    'test/lib/core/os/{files,make-folder,pipe-queue,whole-file}.*',
    'test/lib/topics/bench/report/files.*',
    'test/lib/core/connection/context-store/store.*',
    'test/lib/topics/server-run/{find,start}.*',
    'test/lib/core/message/program.*',
    'test/lib/core/output/{sanitize,pipe/stream}.*',
    'test/lib/core/wire/liveness.*',
  ],
}
/** What Node loads: other programs, and the build for coverage, differ. */
const NODE_ONLY = ['test/program/{startup,loader}.*']

/** `all`, `rest` for what `npm test` leaves out, or nothing. Tests that are named always run. */
const {TESTS, NATS_PROGRAM, COVERAGE_RECORDS} = process.env
const hasFilter = process.argv.slice(3).some((word) => !word.startsWith('-'))
const isQuick = !TESTS && !hasFilter

const ALL = ['test/**/*.test.ts', 'test/commands/**/*.md']
const SLOW = ['test/**/*.slow.test.ts', 'test/commands/**/*.slow.md']

const {include, exclude} =
  process.platform === 'win32'
    ? WINDOWS
    : {
        include: TESTS === 'rest' ? SLOW : ALL,
        exclude: [...(isQuick ? SLOW : []), ...(NATS_PROGRAM || COVERAGE_RECORDS ? NODE_ONLY : [])],
      }

/**
 * Begins with the examples, which take longest. Without results of an earlier run, vitest would
 * begin with the largest files.
 */
class ExamplesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isExamples = ({moduleId}: TestSpecification) =>
      moduleId.includes('/test/manual/examples/')
    const sorted = await super.sort(files)
    return [...sorted.filter(isExamples), ...sorted.filter((file) => !isExamples(file))]
  }
}

/** Makes a test file of each session, which is a Markdown file. */
const sessions = {
  name: 'sessions',
  transform: (_text: string, file: string) =>
    file.endsWith('.md')
      ? `import {play} from '/test/support/pages/play.ts'; await play(${JSON.stringify(file)})`
      : undefined,
}

export default defineConfig({
  plugins: [sessions],
  define: {VERSION: JSON.stringify(version), EXECUTABLE: process.versions.bun ? "'bun'" : "''"},
  test: {
    include,
    exclude: [...configDefaults.exclude, ...exclude],
    globalSetup: [
      ...(isQuick ? ['test/support/left-out.ts'] : []),
      'test/support/servers/global-setup.ts',
      'test/support/global-setup.ts',
    ],
    // In a pipe, only failures and the totals.
    reporters: process.stdout.isTTY ? ['default'] : ['minimal'],
    runner: 'test/support/runner.ts',
    setupFiles: 'test/support/setup.ts',
    // A limit only ends what would never end: a busy machine takes ten times as long as a quiet
    // one.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: {poll: {timeout: 60_000, interval: 20}},
    // Much of the time a test waits for a server or a command, for which two cores are not enough
    // workers.
    maxWorkers: Math.min(16, 3 * availableParallelism()),
    // The files share nothing but the modules of test/support, which would be loaded again for
    // each: a tenth of all time.
    isolate: false,
    sequence: {sequencer: ExamplesFirst},
    execArgv: ['--single-threaded-gc'],
    unstubEnvs: true,
  },
})
