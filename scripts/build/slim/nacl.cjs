// Replaces tweetnacl in @nats-io/nkeys by node:crypto, which needs less than a millisecond for a
// key, a signature or a shared secret instead of up to 100. The cipher still comes from tweetnacl,
// because Node has no XSalsa20.
const crypto = () => require('node:crypto')
const tweetnacl = () => require('tweetnacl')

const KEY_SIZE = 32
/** DER headers of keys (RFC 8410). */
const ED25519_SEED = Buffer.from('302e020100300506032b657004220420', 'hex')
const ED25519_PUBLIC = Buffer.from('302a300506032b6570032100', 'hex')
const X25519_SEED = Buffer.from('302e020100300506032b656e04220420', 'hex')
const X25519_PUBLIC = Buffer.from('302a300506032b656e032100', 'hex')
/** The constant of Salsa20. */
const SIGMA = Buffer.from('expand 32-byte k')

/** nkeys derives a key from its seed for each use, and Node needs a millisecond for that. */
const pairs = new Map()

function pairOf(head, seed) {
  const key = Buffer.concat([head, seed])
  const id = key.toString('hex')
  if (!pairs.has(id)) {
    const secret = crypto().createPrivateKey({key, format: 'der', type: 'pkcs8'})
    const der = crypto().createPublicKey(secret).export({format: 'der', type: 'spki'})
    pairs.set(id, {secret, publicKey: der.subarray(-KEY_SIZE)})
  }
  return pairs.get(id)
}
const secretKey = (head, seed) => pairOf(head, seed).secret
const publicKeyOf = (head, seed) => new Uint8Array(pairOf(head, seed).publicKey)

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

/** crypto_box_beforenm of NaCl: X25519, then HSalsa20. */
function sharedKey(publicKey, seed) {
  const der = Buffer.concat([X25519_PUBLIC, publicKey])
  const secret = crypto().diffieHellman({
    privateKey: secretKey(X25519_SEED, seed),
    publicKey: crypto().createPublicKey({key: der, format: 'der', type: 'spki'}),
  })
  const key = new Uint8Array(KEY_SIZE)
  tweetnacl().lowlevel.crypto_core_hsalsa20(key, new Uint8Array(16), secret, SIGMA)
  return key
}
const box = (data, nonce, publicKey, seed) =>
  tweetnacl().secretbox(data, nonce, sharedKey(publicKey, seed))
box.open = (sealed, nonce, publicKey, seed) =>
  tweetnacl().secretbox.open(sealed, nonce, sharedKey(publicKey, seed))

module.exports = {
  sign: {keyPair: {fromSeed}, detached},
  scalarMult: {base: (seed) => publicKeyOf(X25519_SEED, seed)},
  randomBytes: (size) => new Uint8Array(crypto().randomBytes(size)),
  box,
}
