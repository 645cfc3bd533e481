// The worker of the demo: bills each order in euros. It ends when no order is left, or never with
// --follow.
import {join} from 'node:path'
import {jetstream} from '@nats-io/jetstream'
import {Kvm} from '@nats-io/kv'
import {connect} from '@nats-io/transport-node'
import protobuf from 'protobufjs'

const Order = protobuf.loadSync(join(import.meta.dirname, 'order.proto')).lookupType('shop.Order')
const follow = process.argv.includes('--follow')

const nc = await connect({servers: process.env.SHOP_SERVERS.split(',')})
const rates = await new Kvm(nc).open('RATES')
const consumer = await jetstream(nc).consumers.get('ORDERS', 'BILLING')

const orders = follow ? await consumer.consume() : await consumer.fetch({expires: 5000})

for await (const message of orders) {
  const {id, cents, currency} = Order.decode(message.data)
  const rate = await rates.get(currency)

  if (rate) {
    console.log(`order ${id}: billed ${((cents * Number(rate.string())) / 100).toFixed(2)} EUR`)
    await message.ackAck()
  } else {
    console.log(`order ${id}: FAILED`)
    message.term(`no exchange rate for ${currency}`)
  }

  if (message.info.pending === 0 && !follow) break
}
await nc.drain()
