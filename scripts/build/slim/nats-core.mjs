// What src/ imports from nats.js. Its own entry points define and copy 130 exports at every start.
export {createInbox} from '../../../node_modules/@nats-io/nats-core/lib/core.js'
export {
  ClosedConnectionError,
  PermissionViolationError,
  TimeoutError,
} from '../../../node_modules/@nats-io/nats-core/lib/errors.js'
export {headers} from '../../../node_modules/@nats-io/nats-core/lib/headers.js'
export {NatsConnectionImpl} from '../../../node_modules/@nats-io/nats-core/lib/nats.js'
export {nuid} from '../../../node_modules/@nats-io/nats-core/lib/nuid.js'
export {ProtocolHandler} from '../../../node_modules/@nats-io/nats-core/lib/protocol.js'
export {setTransportFactory} from '../../../node_modules/@nats-io/nats-core/lib/transport.js'
export {deferred} from '../../../node_modules/@nats-io/nats-core/lib/util.js'
