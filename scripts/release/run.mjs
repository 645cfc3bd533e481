import {runNamed} from '../lib/run-named.mjs'

runNamed('npm run release -- STEP [ARGUMENTS]', import.meta.dirname, {
  rehearse: ['rehearse.mjs', 'release the last commit to a local mirror, and install it'],
  check: ['check.mjs', 'check a tag, and print its release notes'],
  'test-git-install': [
    '../package/test-git-install.mjs',
    'install the last commit from a git address',
  ],
  build: ['build.mjs', 'build packages/ for this machine, and run `smoke`'],
  alpine: ['alpine.sh', 'run `build` for musl, in Docker'],
  smoke: ['smoke.mjs', 'run the main commands with the archive in packages/'],
  'test-package': ['../package/test-package.mjs', 'test the executable and the Debian package'],
  'test-debian': ['test-debian.sh', 'install tools, then run lintian and `test-package`'],
  gather: ['gather.mjs', 'collect the packages of all systems in packages/'],
  'test-image': ['test-image.sh', 'build the container image, and try it'],
  publish: ['publish.mjs', 'publish packages/ on GitHub, or to a mirror'],
})
