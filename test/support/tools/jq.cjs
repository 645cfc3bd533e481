#!/usr/bin/env node
// A replacement for jq, which is not always installed. It prints one path (`.a.b`, `.[].c`) of each
// JSON value, and ignores Ctrl+C, which ends the command before it in the pipe.
process.on('SIGINT', () => {})
const words = process.argv.slice(2)
const [path = '.'] = words.filter((word) => word.startsWith('.'))
const text = require('node:fs').readFileSync(0, 'utf8')
const lines = () =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
let values
try {
  values = [JSON.parse(text)]
} catch {
  values = lines()
}
for (const key of path.split('.').filter(Boolean)) {
  values = key === '[]' ? values.flat() : values.map((value) => value?.[key])
}
for (const value of values) {
  const isRaw = typeof value === 'string' && words.includes('-r')
  console.log(isRaw ? value : JSON.stringify(value ?? null, null, words.includes('-c') ? 0 : 2))
}
