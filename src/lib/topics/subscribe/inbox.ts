// A module of its own, so that it is loaded only when needed: the client library is large, and a
// usage error needs none of it.
export {createInbox} from '@nats-io/nats-core'
