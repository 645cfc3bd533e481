import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})

async function readRows(line: string, compat: string): Promise<string[][]> {
  const cwd = temporaryFolder()
  const words = `bench ${line} --msgs 100 --clients 2 --csv a.csv`
  const {stderr, code} = await nats(words, {cwd, env: {NATS_COMPAT: compat}})
  expect(code, stderr).toBe(0)
  const lines = readFileSync(join(cwd, 'a.csv'), 'utf8').trimEnd().split('\n')
  return lines.slice(1).map((row) => row.split(','))
}

test.each([
  ['pub a', 'P0 P1'],
  ['pubsub a', 'P0 P1 S0'],
  ['js pub sync a --create', 'P0 P1'],
  ['kv put', 'P0 P1'],
])('with NATS_COMPAT=go, the CSV of bench %s has only clients and numbers', async (line, ids) => {
  const rows = await readRows(line, 'go')
  expect(rows.map((row) => row[1]).join(' ')).toBe(ids)
  for (const cell of rows.flatMap((row) => row.slice(2))) expect(cell).toMatch(/^(\d+(\.\d+)?)?$/)
  expect(Number(rows[0]![2]) + Number(rows[1]![2])).toBe(100)
})

test('by default, the CSV has a total, and says what was not measured', async () => {
  const rows = await readRows('pub a', '')
  expect(rows.map((row) => `${row[1]} ${row.at(-1)}`)).toEqual([
    'P0 not measured',
    'P1 not measured',
    'total not measured',
  ])
})
