// A declaration is what one entry of a file says about a stream or consumer, whatever the format of
// the file. Buckets and object stores are declared as their streams. Several files can declare the
// same stream or consumer, and the fields of a later one override those of an earlier one.

import type {Json} from '#core/base/json.ts'
import type {Keys} from './keys.ts'
import type {FileTarget} from './targets.ts'
import type {Protection} from './values.ts'

export type DeclarationKind =
  // A stream with settings.
  | 'stream'
  // Nothing but a name. Unlike an addition, it counts as the definition of the stream.
  | 'bareStream'
  // Consumers, keys or a protection without settings, for a stream or consumer that may be defined
  // elsewhere.
  | 'addition'
  | 'consumer'

export type Declaration = Protection & {
  kind: DeclarationKind
  stream: string
  consumer?: string
  config: Json
  /** The keys of a bucket. */
  keys?: Keys
  /** The offset in the text of the file. */
  at: number
  /** Where the controller for Kubernetes would create it. */
  target?: FileTarget
  /** The namespace and name of its resource for Kubernetes. */
  resource?: string
}

export type LocatedDeclaration = Declaration & {
  file: string
  /** The file, line and column, for errors. */
  place: string
  /** The index of the path on the command line that leads to the file. */
  argument: number
}

export const isStreamDefinition = ({kind}: Declaration): boolean =>
  kind === 'stream' || kind === 'bareStream'
