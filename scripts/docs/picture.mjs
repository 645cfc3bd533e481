// Writes docs/images/browse.svg: what `nats browse` shows on a terminal. `npm run picture` starts a
// server for it.
import {execFileSync, spawn} from 'node:child_process'
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import xterm from '@xterm/headless'
import {spawnOnLeash} from '../demo/leash.mjs'

const ROOT = join(import.meta.dirname, '..', '..')
const SIZE = {cols: 120, rows: 12}
/** Pixels of a character. */
const WIDTH = 8.4
const HEIGHT = 18
const BACKGROUND = '#1b1f27'
const FOREGROUND = '#d7dae0'
/** By their ANSI numbers: red and yellow. */
const COLORS = {1: '#ff7b72', 3: '#e3b341'}

const SETUP = `
stream add AUDIT --subjects audit.> --max-msgs 1000 --discard new --defaults
stream add EVENTS --subjects events.> --defaults
stream add ORDERS --subjects orders.> --retention work --defaults
stream add PAYMENTS --subjects payments.> --defaults
stream add TELEMETRY --subjects telemetry.*.cpu,telemetry.*.disk --defaults
consumer add ORDERS DISPATCH --filter orders.new --pull --max-pending 100 --defaults
consumer add PAYMENTS LEDGER --pull --defaults
consumer add EVENTS ANALYTICS --pull --defaults
pub telemetry.eu.cpu x --count 250k --jetstream -q
pub audit.login x --count 930 --jetstream -q
pub events.click x --count 120k --jetstream -q
pub orders.new '{"id":{{Count}}}' --count 4210 --jetstream -q
pub payments.card x --count 12k --jetstream -q
consumer next ORDERS DISPATCH --no-ack --count 100
consumer next PAYMENTS LEDGER --count 12k
consumer next EVENTS ANALYTICS --count 120k`

/** These run while the picture is taken. */
const TRAFFIC = [
  'pub telemetry.eu.cpu x --count 1000000 --sleep 1ms -q',
  'pub events.click x --count 1000000 --sleep 4ms -q',
  'pub payments.card x --count 1000000 --sleep 25ms -q',
  'pub orders.new x --count 1000000 --sleep 80ms -q',
  'consumer next PAYMENTS LEDGER --count 1000000 --raw',
  'consumer next EVENTS ANALYTICS --count 1000000 --raw',
]

/** Draws the cells of a terminal, those with the same style together. */
function toSvg({buffer: {active}}) {
  const shapes = []
  for (let row = 0; row < SIZE.rows; row++) {
    const line = active.getLine(row)
    const parts = []
    for (let column = 0; column < SIZE.cols; column++) {
      const cell = line.getCell(column)
      const style = [
        cell.isInverse() > 0,
        cell.isBold() > 0,
        COLORS[cell.getFgColor()] ?? FOREGROUND,
      ]

      const last = parts.at(-1)
      if (last && String(last.style) === String(style)) last.text += cell.getChars() || ' '
      else parts.push({column, style, text: cell.getChars() || ' '})
    }

    for (const {column, style, text} of parts) shapes.push(...draw(row, column, style, text))
  }

  const width = (SIZE.cols + 2) * WIDTH
  const height = (SIZE.rows + 1) * HEIGHT
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width.toFixed(0)} ${height}" font-family="ui-monospace, Menlo, Consolas, 'DejaVu Sans Mono', monospace" font-size="14">
<title>nats browse: streams with their rates and backlog, and a consumer that blocks a work queue</title>
<rect width="100%" height="100%" rx="8" fill="${BACKGROUND}"/>
${shapes.join('\n')}
</svg>
`
}

function draw(row, column, [isInverse, isBold, color], text) {
  const x = ((column + 1) * WIDTH).toFixed(1)
  const y = (row + 0.5) * HEIGHT
  const length = (text.length * WIDTH).toFixed(1)
  const box = isInverse
    ? [`<rect x="${x}" y="${y}" width="${length}" height="${HEIGHT}" fill="${color}"/>`]
    : []
  if (text.trim() === '') return box

  const escaped = text.replace(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`)
  const look = `fill="${isInverse ? BACKGROUND : color}"${isBold ? ' font-weight="bold"' : ''}`
  return [
    ...box,
    `<text x="${x}" y="${y + 13}" ${look} textLength="${length}" xml:space="preserve">${escaped}</text>`,
  ]
}

const bin = join(ROOT, 'bin', 'nats.js')
execFileSync(process.execPath, [bin, 'shell'], {input: SETUP, stdio: ['pipe', 'ignore', 'inherit']})
const clients = TRAFFIC.map((line) =>
  spawnOnLeash(process.execPath, [bin, ...line.split(' ')], {stdout: 'ignore', stderr: 'ignore'}),
)

const command = `stty cols ${SIZE.cols} rows ${SIZE.rows}; exec '${process.execPath}' '${bin}' browse`
const browse = spawn(process.execPath, [join(ROOT, 'scripts', 'lib', 'terminal.cjs'), command], {
  env: {...process.env, TERM: 'xterm-256color'},
})
const terminal = new xterm.Terminal({...SIZE, allowProposedApi: true})
const shows = (pattern) =>
  new Promise((resolve) => {
    const look = () => {
      const lines = Array.from({length: SIZE.rows}, (_, row) =>
        terminal.buffer.active.getLine(row).translateToString(),
      )
      if (pattern.test(lines.join('\n'))) resolve()
      else setTimeout(look, 20)
    }
    look()
  })
browse.stdout.on('data', (data) => terminal.write(data))
// Rates are known from the second update on.
await shows(/❯ ORDERS.*PAYMENTS\D+[\d,]+ +[1-9]\d+ +[1-9]\d+/s)
const svg = toSvg(terminal)
browse.stdin.end('q')
for (const client of clients) client.stdin.end()
// The port of the server changes each time.
writeFileSync(
  join(ROOT, 'docs', 'images', 'browse.svg'),
  svg.replace(/127\.0\.0\.1:\d+/, '127.0.0.1:4222'),
)
