import {testRefusals} from '#support/run/refusals.ts'

testRefusals('errors', [
  ['ls (', 'MATCH: "(" is not a regular expression'],
  ['ls . bogus', 'Expected bogus to be one of: code, http'],
  ['lookup 1 --errors nofile', '"nofile": there is no such file'],
  ['validate', 'no file given'],
  ['validate a --errors b', 'the file is given twice'],
  ['edit', "'file' not provided"],
  ['edit new.json', 'no editor is set'],
])
