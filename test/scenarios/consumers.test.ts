import {SILENT, testScenarios} from './harness.ts'

testScenarios([
  {
    name: 'a paused consumer',
    async begin({client, app}) {
      await client.createStream('ORDERS', {num_replicas: 3})
      await app.each([
        'consumer add ORDERS NEW --pull --defaults',
        'consumer pause ORDERS NEW 1h --force',
      ])
    },
    reports: {
      ...SILENT,
      doctor: [/NEW of ORDERS in account APP.*is paused/],
      lint: [/ORDERS > NEW.*is paused/, /nats consumer resume ORDERS NEW/],
      unhealthy: [/ORDERS .* NEW .*is paused/],
      browse: [/WARNING: NEW is paused/],
    },
    async end({app}) {
      await app('consumer resume ORDERS NEW --force')
    },
  },
])
