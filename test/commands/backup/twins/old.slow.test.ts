import {testTwins} from './play.ts'

testTwins({before: '2.10', after: '2.10', replicas: 1}, 1)
