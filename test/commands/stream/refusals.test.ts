import {testRefusals} from '#support/run/refusals.ts'

testRefusals('stream', [
  ['add BAD.NAME --subjects x --defaults', '"BAD.NAME" is not a valid stream name'],
  ['add A B --defaults', 'unexpected argument "B"'],
  ['add NEW --subjects n --max-bytes 1XB --defaults', '--max-bytes: "1XB" is not a size'],
  ['add NEW --subjects n --max-age 90 --defaults', '--max-age: "90" is not a duration'],
  ['add NEW --subjects n --max-msgs x --defaults', '--max-msgs: "x" is not a count'],
  ['add NEW --subjects n --retention foo --defaults', '--retention'],
  [
    'add NEW --mirror ORIGIN --subjects x --defaults',
    '--mirror and --subjects contradict each other',
  ],
  ['add NEW --config /no/such/file', '--config: /no/such/file: there is no such file'],
  ['edit S -i --config x.json', 'contradict'],
  ['edit S --max-msgs 9223372036854775808 --force', '--max-msgs: "9223372036854775808" is not'],
  ['copy S', "required argument 'destination'"],
  ['purge S --seq 3 --keep 2 --force', '--seq'],
  ['graph', 'a graph needs a terminal'],
  ['rmm S x --force', 'id: "x" is not a sequence'],
  ['get S x', 'is not a sequence'],
  ['get S 0', 'sequences start at 1'],
  ['get S 1 -S s.a', 'a sequence cannot be combined with --last-for'],
  ['cat S --last 3 --from 1', 'contradict'],
  ['cat S --follow --to 3', 'contradict'],
  ['cat S --from x', '--from: "x" is neither a sequence nor a time'],
  ['grep S', "'pattern' not provided"],
  ['grep S --json-path a..b', '--json-path'],
])
