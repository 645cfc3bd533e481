import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startMqttServer} from '#support/servers/mqtt.ts'

/** A backup of an account with a retained message of MQTT, and 3 messages in ORDERS. */
async function backUpAccount(): Promise<string> {
  const {url, nats, connectDevice} = await startMqttServer()
  const {api, createStream, storeNumbers} = await connectTo(url)
  await (await connectDevice()).retain()
  await until(async () => (await api('STREAM.INFO.$MQTT_rmsgs')).state.messages === 1)
  await createStream('ORDERS')
  await storeNumbers('orders.new', 3)

  const folder = temporaryFolder()
  expect(await nats(['account', 'backup', folder, '--force'])).toMatchObject({code: 0})
  return folder
}

test('a restore skips the streams that the first MQTT client has created', async () => {
  const folder = await backUpAccount()
  const {url, nats, connectDevice} = await startMqttServer()
  await connectDevice()

  const refused = await nats(['account', 'restore', folder, '--stream', '$MQTT_rmsgs'])
  expect(refused.code).toBe(8)
  expect(refused.stderr).not.toMatch(/incomplete|stream rm/)

  const {stdout, stderr, code} = await nats(['account', 'restore', folder, '--skip-existing'])
  expect(code).toBe(0)
  expect(stdout).toContain('Skipping Stream "$MQTT_rmsgs", which exists')
  expect(stderr).not.toMatch(/incomplete|stream rm/)
  const {api} = await connectTo(url)
  expect((await api('STREAM.INFO.ORDERS')).state.messages).toBe(3)
})

test('a restore before the first MQTT client keeps the retained messages', async () => {
  const folder = await backUpAccount()
  const {nats, connectDevice} = await startMqttServer()
  expect(await nats(['account', 'restore', folder])).toMatchObject({code: 0})
  await (await connectDevice()).receiveRetained()
})

test('stream find does not list the streams of MQTT as unused', async () => {
  const {url, nats, connectDevice} = await startMqttServer()
  await connectDevice()
  await (await connectTo(url)).createStream('MQTT_OWN')
  const find = (...flags: string[]) => nats(['stream', 'find', '--names', ...flags])

  for (const flag of ['--empty', '--idle=7d', '--consumers=0']) {
    expect(await find(flag)).toMatchObject({stdout: 'MQTT_OWN\n', stderr: '', code: 0})
  }
  expect((await find()).stdout).toContain('$MQTT_qos2in\n')
  expect((await find('--expression', 'state.messages == 0')).stdout).toContain('$MQTT_qos2in\n')
  expect((await find('--consumers=1', '--invert')).stdout).toContain('$MQTT_rmsgs\n')
})
