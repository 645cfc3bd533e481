import {READ_ONLY} from '#core/connection/context-store/context.ts'
import {listContexts} from '#core/connection/context-store/store.ts'
import {shownServers} from '#core/connection/settings/shown-urls.ts'
import {textSettings} from '#core/connection/settings/table.ts'
import {ListView, wholeListSource} from './list.ts'
import {type BrowsePage, createPage} from './view.ts'

/**
 * All saved contexts, with a star for the one in use.
 *
 * @param use switches to another
 */
export function contextList(place: string, use: (name: string) => void): BrowsePage {
  const inUse = place.replace(READ_ONLY, '')
  const source = wholeListSource<{
    name: string
    servers: string
    description: string
    isReadOnly: boolean
  }>({
    head: ['Context', 'Servers', 'Description'],
    layout: {main: 'Description', shorten: ['Servers', 'Context']},
    empty: 'No context is saved. Press : and type: context add NAME --server URL',
    orders: {name: undefined},
    name: ({name}) => name,
    read: async () =>
      listContexts().contexts.map(({name, context: {url, description, read_only}}) => {
        return {name, servers: shownServers(url), description, isReadOnly: read_only}
      }),
    item: ({name, servers, description, isReadOnly}) => ({
      cells: [
        `${name}${name === inUse ? '*' : ''}${isReadOnly ? READ_ONLY : ''}`,
        servers,
        description,
      ],
      open: () => {
        use(name)
        return undefined
      },
    }),
  })
  return createPage('Contexts', () => new ListView(source))
}

/** Removes the variables that would take precedence over the settings of a context. */
export function forgetVariables(): void {
  for (const setting of Object.values(textSettings)) {
    if ('env' in setting && 'key' in setting) delete process.env[setting.env]
  }
}
