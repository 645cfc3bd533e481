import {parseJson} from '#core/base/json.ts'
import type {AnswerFault} from './answer.ts'
import {fitToModel} from './conform.ts'

/** Name of the metadata file in `capture/misc/`. */
export const METADATA_FILE = 'audit_gather_metadata.json'

/** Data that is missing from an archive. */
export type ArchiveFault = AnswerFault & {
  /** The missing data, by the name of its files: `jetstream_info`. */
  artifact?: string
  /** Whether the server did not answer at all. */
  silent?: boolean
}

/**
 * The metadata has the origin of an archive, and the data that is missing in it. The Go client
 * writes only the first six fields.
 *
 * This is a model for `fitToModel`: each value is the default of its field, except that a list
 * shows the form of its entries, and is empty by default.
 */
export const METADATA_MODEL = {
  capture_timestamp: '',
  connected_server_name: '',
  connected_server_version: '',
  connect_url: '',
  user_name: '',
  version: '',
  /** Whether all requested data was collected. */
  complete: true,
  problems: [{server: '', problem: '', code: 0, artifact: '', silent: false}] as ArchiveFault[],
  /** Data excluded by flags, by their names: `streams`. */
  left_out: [''],
}
export type Metadata = typeof METADATA_MODEL

/** Reads the metadata. It is written last, so an archive without it is incomplete. */
export function parseMetadata(text: string | undefined): Metadata {
  if (text !== undefined) return fitToModel(parseJson(text), METADATA_MODEL)
  return {
    ...fitToModel({}, METADATA_MODEL),
    complete: false,
    problems: [{problem: 'the collection was interrupted'}],
  }
}

/** `N3: it did not answer (jetstream_info)` */
export const describeProblem = ({server, problem, artifact}: ArchiveFault): string =>
  `${server ? `${server}: ` : ''}${problem}${artifact ? ` (${artifact})` : ''}`

/** The folder for servers outside a cluster. */
export const UNCLUSTERED = 'unclustered'

/**
 * Encodes a name as one folder of a path, as in URLs: an account may be called `team/a`. The names
 * `.` and `..` get their first dot encoded, because they have a meaning in paths.
 */
export const toFolderName = (name: string): string =>
  name.replace(/[%/\\\p{Cc}]|^\.(?=\.?$)/gu, (character) => {
    return `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`
  })

export const fromFolder = (folder: string): string =>
  folder.replace(/%([\dA-F]{2})/g, (_, code: string) =>
    String.fromCharCode(Number.parseInt(code, 16)),
  )
