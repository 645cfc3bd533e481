import {testPartOfExamples} from '#support/pages/examples.ts'

await testPartOfExamples(0, 2)
