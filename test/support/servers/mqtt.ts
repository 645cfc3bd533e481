import {createConnection} from 'node:net'
import {atEnd} from '../lifetime.ts'
import {startServer} from './server.ts'
import {until} from './until.ts'

/** Packets of MQTT 3.1.1 for the client `lamp`, whose session the server keeps. */
const CONNECT = '\x10\x10\x00\x04MQTT\x04\x00\x00\x00\x00\x04lamp'
const PUBLISH_RETAINED = '\x33\x0b\x00\x05state\x00\x01on'
const SUBSCRIBE = '\x82\x0a\x00\x02\x00\x05state\x00'

/** A server with JetStream and MQTT. It creates its `$MQTT_` streams for the first device. */
export async function startMqttServer() {
  const server = await startServer({jetstream: true, config: 'mqtt { listen: "127.0.0.1:-1" }'})

  async function connectDevice() {
    const [, port] = /MQTT clients on mqtt:\/\/127.0.0.1:(\d+)/.exec(server.log())!
    const socket = createConnection(Number(port), '127.0.0.1').setEncoding('latin1')
    atEnd(() => socket.destroy())
    let received = ''
    socket.on('data', (text) => {
      received += text
    })
    const exchange = (packet: string, answer: string) => {
      socket.write(packet, 'latin1')
      return until(() => received.includes(answer))
    }

    // The server accepts its first client before it has loaded the retained messages, and sends
    // them only in response to a subscription.
    const receiveRetained = () =>
      until(() => {
        socket.write(SUBSCRIBE, 'latin1')
        return received.includes('stateon')
      })

    await exchange(CONNECT, '\x20\x02')
    return {retain: () => exchange(PUBLISH_RETAINED, '\x40\x02'), receiveRetained}
  }
  return {url: server.url, nats: server.nats, connectDevice}
}
