import {testRefusals} from '#support/run/refusals.ts'

testRefusals('plugins register', [
  ['stream sh', '"stream" is already a built-in command'],
  ['pub sh', '"pub" is already a built-in command'],
  ['../x sh', 'is not a valid plugin name'],
])
