import {runNamed} from '../scripts/lib/run-named.mjs'
import {BENCHMARKS} from './list.mjs'

runNamed('npm run bench -- NAME [ARGUMENTS]', import.meta.dirname, BENCHMARKS)
