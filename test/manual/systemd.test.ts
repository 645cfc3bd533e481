import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'

test('the unit of a worker can be enabled, and waits for its server', () => {
  const guide = readFileSync(join(ROOT, 'docs', 'guides', 'work-queues.md'), 'utf8')
  const [, unit] = /```ini\n(.*?)```/s.exec(guide)!
  // systemd gives up after five starts in 10 seconds.
  expect(Number(/^RestartSec=(\d+)$/m.exec(unit!)?.[1])).toBeGreaterThan(2)
  expect(unit).toContain('\nSuccessExitStatus=9\n')
  expect(unit).toContain('\n[Install]\nWantedBy=')
})
