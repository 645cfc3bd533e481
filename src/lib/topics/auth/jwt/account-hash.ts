import {toServerHash} from '#core/jetstream/cluster/hash.ts'

const HASH = /(?<=^|\.)\{\{[aA]ccount-[hH]ash(-[iI]mport)?\(\)\}\}(?=\.|$)/g

/** Replaces `{{account-hash()}}` and, in imports, `{{account-hash-import()}}`, like server 2.15.4. */
export const insertHashes = (subject: string, ownKey: string, sourceKey = ''): string =>
  subject.replace(HASH, (call, isImport) =>
    isImport && !sourceKey ? call : toServerHash(isImport ? sourceKey : ownKey),
  )
