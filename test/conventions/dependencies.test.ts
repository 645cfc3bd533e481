import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'

type Package = {name: string; version: string; dev?: boolean}

const read = (file: string) => JSON.parse(readFileSync(join(ROOT, file), 'utf8'))
const bundled: Package[] = read('dist/nats.cdx.json').components
const isBundled = (name: string) => bundled.some((one) => one.name === name)

test('the dependencies are bundled, and the development dependencies are not', () => {
  const {dependencies, devDependencies} = read('package.json')
  expect(Object.keys(dependencies).filter((name) => !isBundled(name))).toEqual([])
  expect(Object.keys(devDependencies).filter(isBundled)).toEqual([])
})

test('npm audit --omit=dev sees every bundled package', () => {
  const audited = Object.entries<Package>(read('package-lock.json').packages)
    .filter(([, {dev}]) => !dev)
    .map(([path, {version}]) => `${path.split('node_modules/').at(-1)}@${version}`)
  expect(bundled.filter(({name, version}) => !audited.includes(`${name}@${version}`))).toEqual([])
})
