import {testExamplesInShell} from '#support/pages/examples.ts'

await testExamplesInShell()
