import {testTwins} from './play.ts'

testTwins({before: 'newest', after: 'newest', replicas: 3}, 1)
