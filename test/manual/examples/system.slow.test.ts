import {testSystemExamples} from '#support/pages/examples.ts'

await testSystemExamples()
