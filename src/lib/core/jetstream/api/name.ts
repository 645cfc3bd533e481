import {InvalidArgument, UsageError} from '#core/base/errors.ts'
import {quote, shellLine} from '#core/base/text.ts'

/** Names are tokens of subjects and names of folders. */
const INVALID = /[\s.*>/\\\u0000-\u001f\u007f]/

const MAX_LENGTH = 255
const LIKE_SUBJECT = /^[\w$*-]+(\.[\w*>-]+)+$/

/** Whether a stream or consumer can have this name (ADR-6). */
export const isName = (name: string) =>
  name !== '' && !INVALID.test(name) && Buffer.byteLength(name) <= MAX_LENGTH

/** @throws UsageError for an invalid name (ADR-6) */
export function checkName(
  kind: 'stream' | 'consumer' | 'service' | 'instance',
  name: string,
): void {
  if (isName(name)) return
  const Refusal = kind === 'stream' ? InvalidArgument : UsageError
  const rules = `a name must not contain spaces, dots, slashes, * or >, and must be at most ${MAX_LENGTH} bytes`
  const search =
    kind === 'stream' && LIKE_SUBJECT.test(name)
      ? `; to find the stream that stores a subject: ${shellLine`nats stream ls --subject ${name}`}`
      : ''
  throw new Refusal(`${quote(name)} is not a valid ${kind} name`, rules + search)
}

/** Whether a stream belongs to another feature. Such streams are only listed on request. */
export const isSystemStream = (name: string): boolean => /^(KV_|OBJ_|MQTT_|\$)/.test(name)

/** Whether the server has created a stream for MQTT clients, which need it even if it is empty. */
export const isMqttStream = (name: string): boolean => name.startsWith('$MQTT_')

/** Whether the server has created a consumer for a source or mirror (ADR-60). */
export const isConsumerOfCopy = (name: string): boolean => /^JS_(MIRROR|SRC)_/.test(name)
