import {testClusteredExamples} from '#support/pages/examples.ts'

await testClusteredExamples()
