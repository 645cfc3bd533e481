// Prints the times, failures and totals of the steps that .ci/steps has recorded in a folder.
import {existsSync, readFileSync} from 'node:fs'
import {join} from 'node:path'

const [, , folder] = process.argv
const hasFailed = ({status}) => status === 'failed'

function readStep(line) {
  const [name, code, seconds] = line.split(' ')
  const report = join(folder, `${name}.json`)
  const files = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')).testResults : []
  return {name, code: Number(code), seconds, files}
}

function listFailedTests(file) {
  const path = file.name.replace(/^.*\/(?=test\/)/, '')
  const tests = file.assertionResults.filter(hasFailed)
  // A file whose hook fails has no failed test.
  return tests.length > 0 ? tests.map(({fullName}) => `${path} > ${fullName}`) : [path]
}

function listFailures({name, code, files}) {
  const failures = files.filter(hasFailed).flatMap(listFailedTests)
  if (failures.length === 0 && code !== 0) failures.push(`exit code ${code}`)
  return failures.map((failure) => `FAILED ${name}: ${failure}`)
}

const steps = readFileSync(join(folder, 'steps'), 'utf8').trim().split('\n').map(readStep)
const failures = steps.flatMap(listFailures)
const tests = steps.flatMap(({files}) => files).flatMap((file) => file.assertionResults)
const passed = tests.filter(({status}) => status === 'passed').length
const skipped = tests.length - passed - tests.filter(hasFailed).length

for (const {name, seconds} of steps) console.log(`${name}: ${seconds} s`)
for (const failure of failures) console.log(failure)
console.log(`${passed} passed, ${failures.length} failed, ${skipped} skipped`)
process.exitCode = failures.length > 0 ? 1 : 0
