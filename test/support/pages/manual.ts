import {readdirSync} from 'node:fs'
import {join} from 'node:path'
import {ROOT} from '../program/build.ts'

/** The written pages of the manual, relative to docs/. */
export const PAGES = ['guides', 'reference', 'contributing'].flatMap((folder) =>
  readdirSync(join(ROOT, 'docs', folder)).map((name) => `${folder}/${name}`),
)
