import {describeFilters, type Replication} from './report.ts'

/** Renders mirrors and sources as a Graphviz graph. */
export function toDot(list: Replication[]): string {
  const names = [...new Set(list.flatMap(({stream, state}) => [stream, state.name]))].sort()
  const ids = new Map(names.map((name, i) => [name, `n${i + 1}`]))
  const nodes = names.map((name) => `\t${ids.get(name)}[label=${JSON.stringify(name)}];`)
  const edges = list.map(({stream, kind, state}) => {
    const label = [
      kind === 'Mirror' ? kind : '',
      state.filter_subject || describeFilters(state).join(', '),
    ].filter(Boolean)
    const kindColor = kind === 'Mirror' ? 'blue' : 'green'
    const color = state.error ? 'red' : kindColor
    const attributes = `color="${color}"${label.length > 0 ? `,label=${JSON.stringify(label.join(' '))}` : ''}`
    return `\t${ids.get(state.name)}->${ids.get(stream)}[${attributes}];`
  })

  return [
    'digraph  {',
    '\tlabel="Stream Replication Structure";',
    ...nodes,
    ...edges,
    '}',
    '',
  ].join('\n')
}
