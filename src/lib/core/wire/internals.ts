import type {TLSSocket} from 'node:tls'
import type {
  Msg,
  MsgHdrs,
  NatsConnection,
  NatsConnectionImpl,
  ProtocolHandler,
} from '@nats-io/nats-core/internal'
import {formatAddress} from './server.ts'
import type {ShownCertificate, Transport} from './transport.ts'

/*
 * Access to private members of nats.js, which only this folder may use.
 * test/lib/core/wire/internals.test.ts lists them, and names the one that a new version lacks.
 */

/** The protocol handler of a connection, which outlives reconnects. */
export const getProtocolHandler = (nc: NatsConnection): ProtocolHandler =>
  (nc as NatsConnectionImpl).protocol

export const getTransport = (nc: NatsConnection) =>
  getProtocolHandler(nc).transport as Transport | undefined

export const isConnected = (nc: NatsConnection): boolean => getProtocolHandler(nc).connected

/** The subject prefix of replies: `_INBOX`, or that of --inbox-prefix or the context. */
export const inboxPrefix = (nc: NatsConnection): string =>
  (nc as NatsConnectionImpl).options.inboxPrefix ?? '_INBOX'

/**
 * The header block of a message with the original case and order of names; undefined without
 * headers.
 */
export function headerBlock(msg: Msg): Uint8Array | undefined {
  const {_msg, _rdata} = msg as unknown as {_msg: {hdr: number}; _rdata: Uint8Array}
  return _msg.hdr > 0 ? _rdata.subarray(0, _msg.hdr) : undefined
}

/** Lets nats.js publish an encoded header block. */
export const encodedHeaders = (block: Uint8Array | undefined) =>
  block && ({encode: () => block} as unknown as MsgHdrs)

export function getSecurity(nc: NatsConnection) {
  const transport = getTransport(nc)
  if (!transport?.encrypted) return undefined

  const {socket, route} = transport
  const tls = socket as TLSSocket
  const issuer = Object.entries(tls.getPeerCertificate().issuer ?? {}).map(
    ([name, value]) => `${name}=${value}`,
  )

  return {
    /** TLS version, such as `1.3`. */
    version: tls.getProtocol()?.replace(/^TLSv/, '') ?? '',
    /** IANA name. */
    cipher: tls.getCipher().standardName,
    /** The name that the server's certificate was checked for. */
    server: route.certified,
    /** Issuer of the certificate: `CN=…,O=…`. RFC 4514 writes the last part of a name first. */
    issuer: issuer.reverse().join(','),
  }
}

export function getCertificate(nc: NatsConnection): ShownCertificate | undefined {
  const {encrypted, socket, staple} = getTransport(nc) ?? {}
  return encrypted ? {peer: (socket as TLSSocket).getPeerCertificate(true), staple} : undefined
}

/** Ends all subscriptions, except the one for replies to requests. */
export function removeSubscriptions(nc: NatsConnection): void {
  const {subscriptions} = getProtocolHandler(nc)
  for (const subscription of [...subscriptions.subs.values()]) {
    if (subscription !== subscriptions.getMux()) subscription.unsubscribe()
  }
}

/** The sockets of a connection: with TLS, there is one below the encrypted one. */
export function listSockets(nc: NatsConnection): unknown[] {
  const {socket, stream} = getTransport(nc) ?? {}
  return [socket, stream, (socket as {_parent?: unknown} | undefined)?._parent]
}

/** Address and port of the connected server, or of its proxy: `127.0.0.1:4222`. */
export function getPeerAddress(nc: NatsConnection): string {
  const {remoteAddress: host, remotePort: port} = getTransport(nc)?.socket ?? {}
  return host === undefined || port === undefined ? nc.getServer() : formatAddress({host, port})
}

/** Why the connection to the server ended; EOF if the server closed it without an error. */
export const closeReason = (nc: NatsConnection): string =>
  getTransport(nc)?.closeError?.message ?? 'EOF'
