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
  include: ['test/lib/**/*.test.ts', 'test/{argv,smoke,systems,windows}.test.ts'],
  exclude: [
    'test/lib/core/os/{files,make-folder,whole-file}.test.ts',
    'test/lib/topics/bench/report/files.test.ts',
    'test/lib/core/connection/context-store/store.test.ts',
    'test/lib/topics/server-run/{find,start}.test.ts',
    'test/lib/core/message/program.test.ts',
    'test/lib/core/output/{sanitize,stream}.test.ts',
    'test/lib/core/wire/liveness.test.ts',
  ],
}
/** What Node loads, which other programs do not have. */
const NODE_ONLY = ['test/{startup,loader}.test.ts']

/**
 * Tests that try all commands or large generated inputs, build the package, or make servers fail
 * under load. They run with TESTS=all, as in `.ci/run`, and when they are named.
 */
const LARGE = [
  'test/{build,shapes,smoke,values}.test.ts',
  'test/{conservation,examples,hostile,scenarios}/*.test.ts',
  'test/commands/{decode-limits,events-system,incomplete}.test.ts',
  'test/commands/{publish-faults,publish-frozen,subscribe-stream-faults}.test.ts',
  'test/commands/bench/{agent,calibration,faults,js-pubsub,read-faults,sums}.test.ts',
  'test/commands/hints/offline.test.ts',
  'test/commands/kv/{bulk,failover,leader}.test.ts',
  'test/commands/object/cluster.test.ts',
  'test/commands/server/{check/cluster,check/moves,doctor-failures,evacuate,install}.test.ts',
  'test/commands/stream/{faults,large,replaced,restore-broken}.test.ts',
  'test/connection/{generations,slow-link,slow-routes}.test.ts',
  'test/histories/replicas.test.ts',
  'test/lib/core/codecs/avro-properties.test.ts',
  'test/lib/topics/apply/{loss,random,roundtrip}.test.ts',
  'test/sessions/{decode,many}-cluster.md',
]
const hasFilter = process.argv.slice(3).some((word) => !word.startsWith('-'))
const runsLarge = process.env.TESTS === 'all' || hasFilter

const {include, exclude} =
  process.platform === 'win32'
    ? WINDOWS
    : {
        include: ['test/**/*.test.ts', 'test/sessions/*.md'],
        exclude: [...(process.env.NATS_PROGRAM ? NODE_ONLY : []), ...(runsLarge ? [] : LARGE)],
      }

/**
 * Begins with the examples, which take longest. Without results of an earlier run, vitest would
 * begin with the largest files.
 */
class ExamplesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isExamples = ({moduleId}: TestSpecification) => moduleId.includes('/test/examples/')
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
    globalSetup: 'test/support/global-setup.ts',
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
