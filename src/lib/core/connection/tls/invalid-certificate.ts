/** Explains the errors of TLS that only a new server certificate, or a correct clock, can fix. */
export function explainInvalidCertificate(error: {
  code?: string
  message: string
}): [reason: string, hint: string] | undefined {
  const {code = '', message} = error
  if (code === 'CERT_HAS_EXPIRED') {
    return ['the server certificate has expired', 'renew it on the server']
  }
  if (code === 'CERT_NOT_YET_VALID') {
    return ['the server certificate is not valid yet', 'check the clocks of both machines']
  }
  // Only the runtime of the executable checks this.
  if (/KEY_USAGE_BIT_INCORRECT/.test(code + message)) {
    return [
      'the server certificate lacks the key usage digitalSignature',
      'issue it again with that key usage, or use the npm package of nats, which also accepts keyEncipherment',
    ]
  }
  if (code === 'INVALID_PURPOSE') {
    return [
      'the server certificate is not meant for a TLS server',
      'issue it again with the key usage digitalSignature and the extended key usage serverAuth',
    ]
  }
  // Node refuses some of these before verify.ts sees them, with an error that has no code of its own.
  if (/too weak$/.test(message)) {
    return [`the server certificate is refused: ${message}`, 'replace it on the server']
  }
}

/** Whether the certificate of a server was refused because none of the authorities has signed it. */
export const isUnknownAuthority = ({code = ''}: Error & {code?: string}): boolean =>
  /SELF_SIGNED|UNABLE_TO_GET_ISSUER|UNABLE_TO_VERIFY_LEAF|CERT_UNTRUSTED|CERT_SIGNATURE_FAILURE/.test(
    code,
  )
