import {readFileSync} from 'node:fs'
import {availableParallelism} from 'node:os'
import {defineConfig, type TestProjectInlineConfiguration} from 'vitest/config'
import {BaseSequencer, type TestSpecification} from 'vitest/node'

const {version} = JSON.parse(readFileSync('package.json', 'utf8'))
const GLOBALS = {VERSION: version, EXECUTABLE: process.versions.bun ? 'bun' : ''}
// `define` reaches only the tests. The global set-up runs in this process.
Object.assign(globalThis, GLOBALS)

// The name of a file selects its project. docs/contributing/development.md has the rule.
const ALL = ['test/**/*.test.ts', 'test/commands/**/*.md']
const SLOW = ['test/**/*.slow.test.ts', 'test/commands/**/*.slow.md']
const LONG = ['test/**/*.long.test.ts', 'test/commands/**/*.long.md']
const TIMED = ['test/**/*.timed.test.ts', 'test/commands/**/*.timed.md']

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
    ...TIMED,
    'test/lib/core/os/{files,make-folder,pipe-queue,whole-file}.*',
    'test/lib/topics/bench/report/files.*',
    'test/lib/core/connection/context-store/store.*',
    'test/lib/topics/server-run/{find,start}.*',
    'test/lib/core/message/program.*',
    'test/lib/core/output/{sanitize,pipe/stream}.*',
    'test/lib/core/wire/liveness.*',
  ],
}

/** These test what Node loads. Other programs, and the build for coverage, differ. */
const {NATS_PROGRAM, COVERAGE_RECORDS} = process.env
const LEFT_OUT = NATS_PROGRAM || COVERAGE_RECORDS ? ['test/program/{startup,loader}.*'] : []

/** Much of the time a test waits for a server or a command, so there are more workers than cores. */
const WORKERS = Math.min(16, 3 * availableParallelism())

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

type TestOptions = NonNullable<TestProjectInlineConfiguration['test']>

const project = (name: string, options: TestOptions): TestProjectInlineConfiguration => ({
  plugins: [sessions],
  define: {
    VERSION: JSON.stringify(GLOBALS.VERSION),
    EXECUTABLE: JSON.stringify(GLOBALS.EXECUTABLE),
  },
  test: {
    name,
    runner: 'test/support/runner.ts',
    setupFiles: 'test/support/setup.ts',
    // A limit only ends what would never end: a busy machine takes ten times as long as a quiet
    // one.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: {poll: {timeout: 60_000, interval: 20}},
    // The files share nothing but the modules of test/support, which would be loaded again for
    // each: a tenth of all time.
    isolate: false,
    execArgv: ['--single-threaded-gc'],
    unstubEnvs: true,
    ...options,
  },
})

const PROJECTS = [
  project('quick', {include: ALL, exclude: [...SLOW, ...LONG, ...TIMED, ...LEFT_OUT]}),
  project('slow', {include: SLOW, exclude: LEFT_OUT}),
  project('long', {include: LONG, exclude: LEFT_OUT}),
  project('timed', {include: TIMED, maxWorkers: 1, sequence: {groupOrder: 1}}),
]

export default defineConfig({
  test: {
    projects: process.platform === 'win32' ? [project('quick', WINDOWS)] : PROJECTS,
    globalSetup: [
      'test/support/build.ts',
      'test/support/left-out.ts',
      'test/support/servers/global-setup.ts',
      'test/support/global-setup.ts',
    ],
    // In a pipe, only failures and the totals.
    reporters: process.stdout.isTTY ? ['default'] : ['minimal'],
    maxWorkers: WORKERS,
    sequence: {sequencer: ExamplesFirst},
  },
})
