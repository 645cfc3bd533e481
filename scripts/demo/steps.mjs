/**
 * The steps of the demo, which run in a copy of the folder `shop`. Each fits on a screen of 80 by
 * 24 characters with its output.
 */
export const steps = [
  {
    title: 'Apply the files of the shop',
    text: 'A stream of orders, its consumer and a bucket of exchange rates are in Git.',
    commands: ['nats apply -f nats/ --yes', 'nats dead-letters setup'],
  },
  {
    title: 'Send orders',
    text: 'You write and read JSON, and the stream stores Protobuf.',
    commands: [
      'nats pub orders.new --jetstream --quiet --send-on newline \\\n    --encode protobuf --schema order.proto < orders.jsonl',
      'nats stream cat ORDERS --schema order.proto --raw',
      'nats consumer ls ORDERS',
    ],
  },
  {
    title: 'A worker fails',
    text: 'The billing worker gives up on one order, and lint reports it.',
    commands: ['node billing.mjs', 'nats lint'],
  },
  {
    title: 'Find the cause',
    text: 'The dead letter has the reason and the order.',
    commands: ['nats dead-letters show --schema order.proto', 'nats kv ls RATES'],
  },
  {
    title: 'Replay the order',
    text: 'With the missing exchange rate, the worker can bill it.',
    commands: [
      'nats kv put RATES CHF 1.06',
      'nats dead-letters replay --all --force',
      'node billing.mjs',
      'nats lint',
    ],
  },
  {
    title: 'Benchmark the cluster',
    text: 'Is any message lost, and how long does one take through three replicas?',
    commands: [
      "nats bench js pubsub bench --create --replicas 3 --msgs 3k 2>/dev/null \\\n    | sed -n '/Acknowledged/,/Twice/p; /^Latency/,/ max /p'",
    ],
  },
]

/**
 * Runs before the shell opens, so that its commands decode orders, and `browse` has a dead letter to
 * show.
 */
export const shellSetup = `nats context add demo --schema 'orders.>=order.proto' &&
  nats pub orders.new '{"id": 99, "customer": "umbrella", "cents": 900, "currency": "JPY"}' --encode protobuf --jetstream &&
  node billing.mjs`

const order =
  '{"id": 1{{printf "%03d" Count}}, "customer": "acme", "cents": 1{{Count}}, "currency": "USD"}'

/** These run as long as the shell is open. */
export const traffic = [
  `nats pub orders.new '${order}' --encode protobuf --jetstream --quiet --count 1000000 --sleep 100ms`,
  'node billing.mjs --follow',
]
