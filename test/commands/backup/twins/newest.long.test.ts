import {testTwins} from './play.ts'

testTwins({before: 'newest', after: 'newest', replicas: 1}, 2)
