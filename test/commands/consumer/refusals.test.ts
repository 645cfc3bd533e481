import {testRefusals} from '#support/run/refusals.ts'

testRefusals('consumer', [
  ['add S X Y Z', 'unexpected argument "Y"'],
  ['add S X --pull --target t --defaults', '--pull and --target contradict each other'],
  ['add S X --pull --wait bad --defaults', '--wait: "bad" is not a duration'],
  [
    'add S X --pull --sample 101 --defaults',
    '--sample must be a percentage from 0 to 100, not "101"',
  ],
  ['add S X --pull --max-deliver x --defaults', '--max-deliver: "x" is not a count'],
  ['add S X --pull --ack foo --defaults', '--ack=foo'],
  ['add S X --config nofile', '--config: nofile: there is no such file'],
  ['copy S C', "required argument 'destination' not provided"],
  ['edit S C --ack none', "unknown flag '--ack'"],
  ['find S --pull --push', '--pull and --push contradict each other'],
  ['find S --idle bad', '--idle: "bad" is not a duration'],
  ['next S', "required argument 'consumer' not provided"],
  ['next S X --nak --term', '--nak and --term contradict each other'],
  ['next S X --wait bad', '--wait: "bad" is not a duration'],
  ['next S X --count x', '--count: "x" is not a count'],
])
