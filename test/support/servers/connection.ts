import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {SILENT} from '#core/output/reporter.ts'
import {atEnd} from '../lifetime.ts'

/**
 * Connects as commands do, for tests that call the library. Closed at the end of the test, or of
 * the file.
 */
export async function connectAsCommand(url: string, timeout = '60s') {
  // With the default name, `settle` would wait for this connection to end.
  const settings = resolveSettings({server: url, timeout, 'connection-name': 'test'}, {})
  const connection = await openConnection(settings, {reporter: SILENT})
  atEnd(() => closeConnection(connection))
  return connection
}
