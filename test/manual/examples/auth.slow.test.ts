import {testAuthExamples} from '#support/pages/examples.ts'

await testAuthExamples()
