import {createHash} from 'node:crypto'
import {type ObjectStore, type ObjectStoreOptions, Objm, setSha256Backend} from '@nats-io/obj'
import {type Client, connectTo} from './client.ts'

// The default is written in JavaScript, which would take half of the time of the object store
// tests.
setSha256Backend('native')

export const sha256 = (data: Uint8Array | string) => createHash('sha256').update(data).digest('hex')

/**
 * Returns functions that use object stores with nats.js, and that read and write their messages
 * directly.
 */
export async function objectsOn(url: string): Promise<Objects> {
  return new Objects(await connectTo(url))
}

export class Objects {
  readonly client: Client
  private readonly objm: Objm

  constructor(client: Client) {
    this.client = client
    this.objm = new Objm(client.nc)
  }

  readonly create = (
    bucket: string,
    options: Partial<ObjectStoreOptions> = {},
  ): Promise<ObjectStore> => this.objm.create(bucket, options)

  readonly put = async (
    bucket: string,
    name: string,
    data: Uint8Array | string,
    chunkSize?: number,
  ): Promise<void> => {
    const store = await this.objm.open(bucket)
    const options = chunkSize ? {max_chunk_size: chunkSize} : undefined
    await store.put({name, options}, new Blob([Buffer.from(data as string)]).stream())
  }

  /** The SHA-256 of an object, which nats.js verifies as well. */
  readonly digest = async (bucket: string, name: string): Promise<string> => {
    const blob = await (await this.objm.open(bucket)).getBlob(name)
    return sha256(blob!)
  }

  readonly info = async (bucket: string, name: string) =>
    (await (await this.objm.open(bucket)).info(name))!

  /** The number of stored chunks by nuid. */
  readonly chunks = async (bucket: string): Promise<{[nuid: string]: number}> => {
    const {state} = await this.client.api(`STREAM.INFO.OBJ_${bucket}`, {
      subjects_filter: `$O.${bucket}.C.>`,
    })
    const entries = Object.entries<number>(state.subjects ?? {})
    return Object.fromEntries(
      entries.map(([subject, count]) => [subject.split('.').at(-1)!, count]),
    )
  }

  /** The metadata as it is stored, with its headers and its sequence. */
  readonly raw = async (bucket: string, name: string) => {
    const subject = `$O.${bucket}.M.${Buffer.from(name).toString('base64').replaceAll('+', '-').replaceAll('/', '_')}`
    const {message} = await this.client.api(`STREAM.MSG.GET.OBJ_${bucket}`, {last_by_subj: subject})
    const text = Buffer.from(message.data, 'base64').toString()
    const headers = Buffer.from(message.hdrs ?? '', 'base64').toString()
    return {text, headers, sequence: message.seq as number, subject, meta: JSON.parse(text)}
  }

  /** Stores metadata without checking it. */
  readonly writeMeta = async (
    bucket: string,
    meta: {name: string; [field: string]: unknown},
  ): Promise<void> => {
    const name = Buffer.from(meta.name).toString('base64').replaceAll('+', '-').replaceAll('/', '_')
    await this.client.store([
      {
        subject: `$O.${bucket}.M.${name}`,
        body: JSON.stringify(meta),
        headers: {'Nats-Rollup': 'sub'},
      },
    ])
  }
}
