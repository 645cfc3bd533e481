import {testTwins} from './play.ts'

testTwins({before: '2.10', after: 'newest', replicas: 1}, 1)
