import {testPartOfExamples} from '#support/pages/examples.ts'

await testPartOfExamples(1, 2)
