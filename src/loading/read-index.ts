import type {Index, Node} from '../argv.ts'

/** Reads the first words of all commands. The rest of a topic is read when it is used. */
export function readCommandIndex(readFile: (name: string) => string): Index {
  const index: Index = JSON.parse(readFile('index/first-words.json'))
  for (const [name, topic] of Object.entries(index.root.children)) {
    if (topic.children) continue

    let children: Node['children'] | undefined
    Object.defineProperty(topic, 'children', {
      get: () => (children ??= JSON.parse(readFile(`index/topics/${name}.json`))),
      enumerable: true,
    })
  }
  return index
}
