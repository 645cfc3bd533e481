import {testRules} from './compare-rules.ts'

testRules('cluster')
