import {readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {place} from './auth-store.ts'
import {temporaryFolder} from './lifetime.ts'
import {freePorts, startServer, type TestServer, type TestServerOptions} from './server.ts'
import {writeExampleFiles} from './world.ts'

/** Commands that create the operators, accounts, users and keys that examples in help texts use. */
const SETUP = `
  auth operator add OLD
  auth operator add GONE
  auth operator backup GONE gone.backup
  auth operator add ELSEWHERE --no-signing-key
  auth operator select ACME
  auth account add SHOP --jetstream --defaults
  auth account add OTHER --defaults
  auth account add BUYER --defaults
  auth account keys add SHOP service --pub-allow svc.> --sub-allow _INBOX.>
  auth account exports add events ev.> SHOP
  auth account exports add stock stock.get SHOP --service
  auth account exports kv SETTINGS SHOP
  auth account imports add events ev.> BUYER --source SHOP --local shop.>
  auth account mappings add SHOP old.orders new.orders
  auth user add alice SHOP --defaults --credential alice.creds
  auth nkey gen user --output my.nk
  auth nkey gen curve --output me.xk
  auth nkey gen curve --output you.xk`

export type AuthFixture = ReturnType<typeof place> & {
  /** In operator mode, for the users of ACME. */
  server: TestServer
}

/**
 * Creates a HOME with operators, accounts, users, keys and the contexts `ACME` and `ACME-sys`, and starts a server for
 * the operator ACME.
 */
export async function createAuthFixture(options: TestServerOptions = {}): Promise<AuthFixture> {
  const store = place()
  const {home, run, json, file} = store
  const write = (name: string, text: string) => writeFileSync(join(home, name), text)
  const [port] = await freePorts(1)
  const url = `nats://127.0.0.1:${port}`
  writeExampleFiles(home, url)
  await run(`auth init ACME --url ${url}`, ...SETUP.trim().split(/\n\s+/))

  const [signature, you, me] = await run(
    'auth nkey sign report.pdf my.nk',
    'auth nkey show you.xk',
    'auth nkey show me.xk',
  )
  write('report.sig', signature!)
  write('you.pub', you!)
  write('me.pub', me!)
  await run('auth nkey seal report.pdf you.xk me.pub --output report.sealed')
  const {token, key} = await json('auth operator info ELSEWHERE --secrets')
  write('other.jwt', token)
  write('other.nk', key.key)
  for (const name of ['ELSEWHERE', 'GONE']) rmSync(file('stores', name), {recursive: true})

  const config = readFileSync(join(home, 'ACME.conf'), 'utf8').replace('./jwt', temporaryFolder())
  return {...store, server: await startServer({...options, port, config})}
}
