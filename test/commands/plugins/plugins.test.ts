import {testRefusals} from '#support/run/refusals.ts'

testRefusals('plugins register', [
  ['stream sh', '"stream" is a command of nats already'],
  ['pub sh', '"pub" is a command of nats already'],
  ['../x sh', 'is not a name'],
])
