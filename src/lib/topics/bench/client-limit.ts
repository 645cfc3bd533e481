import type {BenchmarkPlan} from './kinds/index.ts'
import type {Run} from './result.ts'
export const findClientLimit = (_p: BenchmarkPlan, _r: Run): string | undefined => undefined
