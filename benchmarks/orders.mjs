// Varied messages. Equal ones compress too well, and make backups look faster than they are.
import {randomInt, randomUUID} from 'node:crypto'

const pick = (values) => values[randomInt(values.length)]

const createItem = () => ({
  sku: `SKU-${randomInt(100_000)}`,
  quantity: randomInt(1, 10),
  price: randomInt(10_000) / 100,
})

const createOrder = () => ({
  id: randomUUID(),
  customer: `customer-${randomInt(50_000)}`,
  created: new Date(Date.now() - randomInt(1e9)).toISOString(),
  status: pick(['new', 'paid', 'packed', 'shipped']),
  currency: pick(['EUR', 'USD', 'CHF', 'JPY']),
  items: Array.from({length: randomInt(1, 12)}, createItem),
})

/** Lines of JSON, with about 440 bytes on average. */
export const createOrders = (count) =>
  Array.from({length: count}, () => `${JSON.stringify(createOrder())}\n`).join('')
