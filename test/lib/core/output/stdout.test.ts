import {expect} from 'vitest'
import {testOnLinux} from '#support/linux.ts'
import {nats} from '#support/run/cli.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'

testOnLinux(
  '/dev/full',
  'a full or closed stderr changes neither result nor exit code',
  async () => {
    for (const stderr of ['/dev/full', '&-']) {
      expect(await nats.shell(`nats context unselect 2>${stderr}`)).toMatchObject({
        stdout: 'No context currently selected\n',
        code: 0,
      })
      expect(await nats.shell(`nats pub a b -s ${NOWHERE} 2>${stderr}`), stderr).toMatchObject({
        stdout: '',
        code: 5,
      })
      expect(await nats.shell(`nats nonsense 2>${stderr}`), stderr).toMatchObject({
        stdout: '',
        code: 2,
      })
    }
  },
)
