import {mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {SILENT} from '#core/output/reporter.ts'
import {
  createLatency,
  createResult,
  createRun,
  tail,
  totals,
} from '#support/fixtures/bench-results.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {testWithDevice} from '#support/linux.ts'
import {prepareReports, toCsv, toHgrm} from '#topics/bench/report/files.ts'
import {labelResults} from '#topics/bench/result/selection.ts'

const cellsOf = (csv: string) =>
  csv
    .trimEnd()
    .split('\n')
    .map((line) => line.split(','))

describe('CSV', () => {
  test('has the columns of the Go client, and rows for each client and the total', () => {
    const csv = toCsv([
      createResult('sub', [
        createRun([{role: 'subscriber'}, {role: 'subscriber', messages: 500, seconds: 0.5}]),
      ]),
    ])
    expect(csv).toBe(
      `#RunID,ClientID,MsgCount,MsgBytes,MsgsPerSec,BytesPerSec,DurationSecs,Lost
RUN,S0,1000,128000,1000,128000.000000,1.000000,not measured
RUN,S1,500,64000,1000,128000.000000,0.500000,not measured
RUN,total,1500,192000,1500,192000.000000,1.000000,not measured
`,
    )
  })

  test('contains latencies in microseconds', () => {
    const csv = toCsv([
      createResult('service request', [
        createRun([{role: 'requester', messages: 5, latency: createLatency([1])}]),
      ]),
    ])

    const [head, client] = cellsOf(csv)
    expect(head!.slice(7).join()).toBe(
      'MinLatencyMicroSecs,AvgLatencyMicroSecs,MaxLatencyMicroSecs,P50LatencyMicroSecs,P90LatencyMicroSecs,P99LatencyMicroSecs,P99.9LatencyMicroSecs,StdDevLatencyMicroSecs,Lost',
    )

    // The Go client would count each request twice.
    expect(client!.slice(0, 3)).toEqual(['RUN', 'P0', '5'])
    expect(client).toHaveLength(16)
    expect(Number(client![7])).toBeCloseTo(1000, 0)
  })

  test('distinguishes publishers, subscribers and runs', () => {
    const clients = [
      {role: 'publisher' as const, latency: tail(10, 1)},
      {role: 'subscriber' as const},
    ]
    const run = createRun(clients, {publishers: totals({messages: 7})})
    const rows = cellsOf(toCsv([createResult('pubsub', [run, run], {name: 'mix'})])).slice(1)

    expect(rows.map(([id, client]) => `${id} ${client}`)).toEqual(
      [1, 2].flatMap((n) =>
        ['P0', 'S0', 'publishers', 'total'].map((client) => `RUN-mix-${n} ${client}`),
      ),
    )
    expect(rows[2]![2]).toBe('7')
    expect(rows[1]!.slice(7)).toEqual([...Array(8).fill(''), '0'])
  })

  test('quotes a name with a comma', () => {
    expect(toCsv([createResult('pub', undefined, {name: 'a,"b"'})])).toContain(
      '\n"RUN-a,""b""",P0,',
    )
  })
})

describe('the percentile distribution', () => {
  test('has the format of HdrHistogram, and includes all runs', () => {
    const text = toHgrm([
      createResult(
        'latency',
        [tail(1000, 1), tail(500, 2)].map((latency) => createRun([{latency}])),
      ),
    ])!

    const [head, empty, ...lines] = text.split('\n')
    expect([head, empty]).toEqual(['       Value     Percentile TotalCount 1/(1-Percentile)', ''])
    const rows = lines
      .filter((line) => /^ +\d/.test(line))
      .map((line) => line.trim().split(/ +/).map(Number))
    expect(rows[0]).toEqual([expect.closeTo(500, -1), 0, 1, 1])
    expect(rows.at(-1)).toEqual([expect.any(Number), 1, 1500])
    expect(text).toMatch(/#\[Mean {4}= .*\n#\[Max .*Total count {4}= +1500\]\n/)
  })

  test('needs latencies; several results have their names in comments', () => {
    expect(toHgrm([createResult('sub')])).toBeUndefined()
    const runs = [createRun([{latency: tail(10, 1)}])]
    const text = toHgrm([
      createResult('latency', runs, {name: 'a\nb'}),
      createResult('sub'),
      createResult('latency', runs),
    ])!
    expect(text.match(/^#\[[a-z].*\]$/gm)).toEqual(['#[a b: request]', '#[latency: request]'])
  })
})

describe('files', () => {
  const results = () =>
    labelResults([createResult('latency', [createRun([{latency: tail(10, 1)}])])])

  test('are written completely, also through links, and can be read by all users', async () => {
    const folder = temporaryFolder()
    const [csv, hgrm, html] = ['a.csv', 'a.hgrm', 'a.html'].map((name) => join(folder, name)) as [
      string,
      string,
      string,
    ]
    writeFileSync(join(folder, 'real.csv'), 'old')
    symlinkSync('real.csv', csv)

    const reports = prepareReports({csv, hgrm, html}, SILENT)
    expect(readdirSync(folder).sort()).toEqual(['a.csv', 'real.csv'])
    expect(readFileSync(csv, 'utf8')).toBe('old')
    expect(await reports.write(results(), {})).toEqual([
      `Saved metric data in csv file ${csv}`,
      `Saved latency distribution in file ${hgrm}`,
      `Saved report in file ${html}`,
    ])
    expect(readdirSync(folder).sort()).toEqual(['a.csv', 'a.hgrm', 'a.html', 'real.csv'])
    expect(readFileSync(join(folder, 'real.csv'), 'utf8')).toMatch(/^#RunID/)
    expect(statSync(html).mode & 0o777).toBe(0o666 & ~process.umask())
  })

  test('are not written without latencies', async () => {
    const folder = temporaryFolder()
    const hgrm = join(folder, 'a.hgrm')
    const sentences = await prepareReports({hgrm}, SILENT).write(
      labelResults([createResult('sub')]),
      {},
    )
    expect(sentences).toEqual([`Not saved: ${hgrm}, because no latencies were measured`])
    expect(readdirSync(folder)).toEqual([])
  })

  test('are checked before anything is written', () => {
    const folder = temporaryFolder()
    mkdirSync(join(folder, 'sub'))
    writeFileSync(join(folder, 'file'), '')
    symlinkSync('file', join(folder, 'link'))

    const at = (name: string) => join(folder, name)
    expect(() => prepareReports({csv: at('no/a.csv')}, SILENT)).toThrow(
      /^--csv: cannot write ".*\/no\/a.csv": folder ".*\/no" does not exist$/,
    )
    expect(() => prepareReports({html: at('sub')}, SILENT)).toThrow(
      /^--html: cannot write .*: it is a folder$/,
    )
    expect(() => prepareReports({html: `${at('new')}/`}, SILENT)).toThrow(
      /^--html: cannot write .*: it is a folder$/,
    )
    expect(() => prepareReports({hgrm: at('file/a.hgrm')}, SILENT)).toThrow(
      /^--hgrm: cannot write .*: (folder .* does not exist|".*" is not a folder)/,
    )
    expect(() => prepareReports({hgrm: at('a\0b')}, SILENT)).toThrow('the name is invalid')
    expect(() => prepareReports({csv: at('link'), html: at('file')}, SILENT)).toThrow(
      '--csv and --html write to the same file',
    )
  })

  testWithDevice('can share a device', () => {
    expect(() => prepareReports({csv: '/dev/null', html: '/dev/null'}, SILENT)).not.toThrow()
  })

  test('that cannot be written later cause an error with the result', async () => {
    const folder = temporaryFolder()
    const reports = prepareReports({csv: join(folder, 'a.csv')}, SILENT)
    mkdirSync(join(folder, 'a.csv'))
    const whole = {figures: 1}

    await expect(reports.write(results(), whole)).rejects.toMatchObject({
      message: expect.stringMatching(/^--csv: cannot write ".*a.csv": /),
      exitCode: 1,
      result: whole,
    })
  })
})
