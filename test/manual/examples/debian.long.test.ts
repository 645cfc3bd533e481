import {testDebianExamples} from '#support/pages/examples.ts'

testDebianExamples()
