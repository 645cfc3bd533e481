// Replaces tweetnacl in @nats-io/nkeys by node:crypto, which needs less than a millisecond for a
// key or signature instead of up to 100. Sealing still uses tweetnacl, because Node has no
// XSalsa20.
const crypto = () => require('node:crypto')

const KEY_SIZE = 32
/** DER headers of keys (RFC 8410). */
const ED25519_SEED = Buffer.from('302e020100300506032b657004220420', 'hex')
const ED25519_PUBLIC = Buffer.from('302a300506032b6570032100', 'hex')
const X25519_SEED = Buffer.from('302e020100300506032b656e04220420', 'hex')

const secretKey = (head, seed) =>
  crypto().createPrivateKey({key: Buffer.concat([head, seed]), format: 'der', type: 'pkcs8'})
const publicKeyOf = (head, seed) => {
  const der = crypto().createPublicKey(secretKey(head, seed)).export({format: 'der', type: 'spki'})
  return new Uint8Array(der.subarray(-KEY_SIZE))
}

const fromSeed = (seed) => {
  const publicKey = publicKeyOf(ED25519_SEED, seed)
  return {publicKey, secretKey: new Uint8Array([...seed, ...publicKey])}
}
const detached = (data, key) =>
  new Uint8Array(crypto().sign(null, data, secretKey(ED25519_SEED, key.subarray(0, KEY_SIZE))))
detached.verify = (data, signature, publicKey) => {
  const key = {key: Buffer.concat([ED25519_PUBLIC, publicKey]), format: 'der', type: 'spki'}
  return crypto().verify(null, data, key, signature)
}

module.exports = {
  sign: {keyPair: {fromSeed}, detached},
  scalarMult: {base: (seed) => publicKeyOf(X25519_SEED, seed)},
  randomBytes: (size) => new Uint8Array(crypto().randomBytes(size)),
  get box() {
    return require('tweetnacl').box
  },
}
