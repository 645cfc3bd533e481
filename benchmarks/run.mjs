import {runNamed} from '../scripts/lib/run-named.mjs'

runNamed('npm run bench -- NAME [ARGUMENTS]', import.meta.dirname, {
  startup: ['startup.mjs', 'the start of short commands'],
  patches: ['patches.mjs', 'what each patch of a library gains'],
  messaging: ['messaging.mjs', 'publish, subscribe, request and reply'],
  jetstream: ['jetstream.mjs', 'streams and consumers'],
  'stores-kv': ['stores-kv.mjs', 'key-value buckets'],
  'stores-object': ['stores-object.mjs', 'object stores'],
  filters: ['filters.mjs', 'filters of messages'],
  'dead-letters': ['dead-letters.mjs', 'listing and replaying dead letters'],
  'consumer-watch': ['consumer-watch.mjs', 'the memory of `consumer watch` at 50,000 acks/sec'],
  backup: ['backup.mjs', 'the memory for large backups'],
  protobuf: ['protobuf.mjs', 'decoding Protobuf'],
  decode: ['decode.mjs', 'decoding other formats, and its limits'],
  system: ['system.mjs', 'the responses of many servers'],
  browse: ['browse.mjs', '`nats browse` with many streams'],
  bench: ['bench.mjs', 'each kind of `nats bench`'],
  'bench-exchange': ['bench-exchange.mjs', 'the kinds of `nats bench` that wait for each answer'],
  'bench-steady': ['bench-steady.mjs', '`nats bench` in long runs'],
  'find-rate': ['find-rate.mjs', 'how exact `nats bench --find-rate` is'],
  pipes: ['pipes.mjs', 'output into pipes and sockets, next to another build'],
  compare: ['compare.mjs', 'this program next to another `nats`'],
})
