import {ifSuccessful} from '#core/base/if-successful.ts'
import {firstVersion, serverHas} from '#core/base/server-versions.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {jetstreamVersion} from '#core/jetstream/api/requirements.ts'
import {bytes} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {getLink} from '#core/wire/link.ts'

/** Maximum unacknowledged data in flight, and the default of all servers. */
const WINDOW_BYTES = 8 * 1024 * 1024
const VERSION_TIMEOUT_MS = 2000

/**
 * The window of a snapshot cannot change later. So it is small only if the link has proved slow,
 * at the latest when the server has disconnected the first attempt.
 *
 * @param requested the value of `--window-size`
 * @returns chooses `window_size` for an attempt, which may reach another server than the last one
 */
export function createWindowChooser(
  api: JetStreamApi,
  requested: number | undefined,
  reporter: Reporter,
): () => Promise<number | undefined> {
  let hasWarned = false

  return async () => {
    const {isSlow, receiveWindow} = getLink(api.connection)
    const size = requested ?? (isSlow ? Math.min(WINDOW_BYTES, receiveWindow) : WINDOW_BYTES)
    // Some servers refuse a request with a field that they do not know.
    if (size === WINDOW_BYTES) return undefined
    if (await supportsWindow(api)) return size

    if (requested !== undefined && !hasWarned) {
      hasWarned = true
      reporter.warn(
        `--window-size needs nats-server ${firstVersion('snapshotWindow')} and is ignored; the window is ${bytes(WINDOW_BYTES)}`,
      )
    }
    return undefined
  }
}

/** Only the meta leader reports the version, and a snapshot works without one. */
async function supportsWindow(api: JetStreamApi): Promise<boolean> {
  const connected = getServerInfo(api.connection).version
  const timeout = Math.min(api.timeout, VERSION_TIMEOUT_MS)
  const version = await ifSuccessful(jetstreamVersion(api.with({timeout})), connected)
  return serverHas(version, 'snapshotWindow')
}
