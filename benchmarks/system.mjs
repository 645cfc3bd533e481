// How fast, and with how much memory, the responses of many servers are shown: a process responds
// for 500 servers with 200 kB each. Start-up counts.
//
//   npm run bench -- system        ROUNDS=5 SERVERS=500 BYTES=200000 npm run bench -- system
import {once} from 'node:events'
import {statSync} from 'node:fs'
import {join} from 'node:path'
import {BIN, folder, median, ROUNDS, run, startServer, timed} from './lab.mjs'

const SERVERS = process.env.SERVERS ?? '500'
const BYTES = process.env.BYTES ?? '200000'
const output = join(folder, 'out')
const {url, close} = await startServer()
const responder = run([join(import.meta.dirname, 'system-client.mjs'), url, SERVERS, BYTES], {
  stdout: 'pipe',
})
await once(responder.stdout, 'data')

const commands = ['server request variables', 'server list']
const results = commands.map(() => [])
for (let round = 0; round < ROUNDS; round++) {
  for (const [i, command] of commands.entries()) {
    const {seconds, memory} = await timed(1, [BIN, ...command.split(' ')], {output})
    results[i].push({seconds, memory, size: statSync(output).size})
  }
}

console.log(`${SERVERS} responses of ${BYTES} bytes, medians of ${ROUNDS} runs`)
for (const [i, runs] of results.entries()) {
  const [seconds, memory] = ['seconds', 'memory'].map((figure) =>
    median(runs.map((one) => one[figure])),
  )
  const facts = `${seconds.toFixed(2)} s  ${Math.round(memory)} MB  ${runs[0].size} bytes printed`
  console.log(`${`nats ${commands[i]}`.padEnd(32)} ${facts}`)
}
responder.kill('SIGINT')
await close()
