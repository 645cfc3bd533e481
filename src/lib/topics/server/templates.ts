import {resolve} from 'node:path'
import {type Context, contextToText, emptyContext} from '#core/connection/context-store/context.ts'
import {generatePassword, hashPassword} from './password.ts'

export type TemplateChoices = {
  name: string
  folder: string
  /** Paths of the server's certificate and key, and of the CA certificate for clients. */
  cert?: string
  key?: string
  ca?: string
}

export type TemplateServer = {name: string; host: string; port: number}

export type TemplateServers = [TemplateServer, ...TemplateServer[]]

/** The content of each file, by its name. */
type Files = Record<string, string>

type Template = {
  summary: string
  /** An entry for each server to create: the suffix of its name. */
  servers: [string, ...string[]]
  create(servers: TemplateServers, choices: TemplateChoices): Promise<Files>
}

export type TemplateName = 'development' | 'cluster' | 'leafnode' | 'operator' | 'callout' | 'tls'

/**
 * Templates for a configuration of each server (NAME.conf) and contexts for a user of the account
 * APP (app.json) and of the system account (sys.json).
 */
export const templates: Record<TemplateName, Template> = {
  development: {
    summary: 'One server with JetStream, without login on the local machine',
    servers: [''],
    async create([server], choices) {
      const {accounts, contexts} = await createAccounts(formatUrl(server), choices)
      const noAuthUser = isLocal(server.host) ? 'no_auth_user: app\n' : ''
      return {[`${server.name}.conf`]: basicConfig(server) + accounts + noAuthUser, ...contexts}
    },
  },
  cluster: {
    summary: 'Three servers that form a cluster with JetStream',
    servers: ['-1', '-2', '-3'],
    async create(servers, choices) {
      const {accounts, contexts} = await createAccounts(servers.map(formatUrl).join(','), choices)
      const login = {user: 'route', password: generatePassword()}
      // The port for routes is 2000 above the one for clients: 6222 for 4222.
      const routes = servers.map(
        ({host, port}) => `"nats://${login.user}:${login.password}@${host}:${port + 2000}"`,
      )

      const files = servers.map((server) => {
        const cluster = `cluster {
  name: "${choices.name}"
  listen: "${toListenHost(server.host)}:${server.port + 2000}"
  authorization { user: ${login.user}, password: "${login.password}" }
  routes: [
    ${routes.join('\n    ')}
  ]
}
`
        return [`${server.name}.conf`, `${basicConfig(server)}${cluster}\n${accounts}`]
      })
      return {...Object.fromEntries(files), ...contexts}
    },
  },
  leafnode: {
    summary: 'A hub and a leaf node, each with its own JetStream domain',
    servers: ['-hub', '-leaf'],
    async create([hub, leaf], choices) {
      if (!leaf) throw new Error('the template leafnode needs two servers')

      const {accounts, contexts, contextText} = await createAccounts(formatUrl(leaf), choices)
      const password = generatePassword()
      // For the client port 4222, this gives the usual leaf node port 7422.
      const port = hub.port + 3200
      const listener = `leafnodes {
  listen: "${toListenHost(hub.host)}:${port}"
  authorization { user: leaf, password: "${password}", account: APP }
}
`

      const remote = `leafnodes {
  remotes: [{url: "nats-leaf://leaf:${password}@${hub.host}:${port}", account: APP}]
}
`

      return {
        [`${hub.name}.conf`]: `${basicConfig(hub, 'hub')}${listener}\n${accounts}`,
        [`${leaf.name}.conf`]: `${basicConfig(leaf, 'leaf')}${remote}\n${accounts}`,
        'hub.json': contextText('app', formatUrl(hub)),
        ...contexts,
      }
    },
  },
  operator: {
    summary: 'One server in operator mode (JWT authentication)',
    servers: [''],
    async create([server], {name, folder}) {
      const {operatorMode} = await import('./operator-mode.ts')
      const {config, creds, seeds} = operatorMode(name)
      const contextText = (user: string) =>
        contextToText({
          ...emptyContext,
          url: formatUrl(server),
          creds: resolve(folder, `${user}.creds`),
        })

      return {
        [`${server.name}.conf`]: `${basicConfig(server)}${config}`,
        'app.json': contextText('app'),
        'sys.json': contextText('sys'),
        ...creds,
        ...seeds,
      }
    },
  },
  callout: {
    summary: 'One server that asks an auth callout service about each login',
    servers: [''],
    async create([server], choices) {
      const {newKey} = await import('#topics/auth/jwt/nkeys.ts')
      const issuer = newKey('account')
      const password = generatePassword()
      const authAccount = `  AUTH {\n    users: [{user: auth, password: "${await hashPassword(password, 4)}"}]\n  }\n`
      const {accounts, contexts} = await createAccounts(formatUrl(server), choices, authAccount)
      const callout = `
authorization {
  auth_callout {
    issuer: ${issuer.getPublicKey()}
    account: AUTH
    # These users bypass the callout.
    auth_users: [auth, app, sys]
  }
}
`

      const login = {url: formatUrl(server), user: 'auth', password}
      return {
        [`${server.name}.conf`]: basicConfig(server) + accounts + callout,
        'issuer.nk': Buffer.from(issuer.getSeed()).toString(),
        'auth.json': contextToText({...emptyContext, ...login}),
        ...contexts,
      }
    },
  },
  tls: {
    summary: 'One server with JetStream and TLS, for an existing certificate',
    servers: [''],
    async create([server], choices) {
      const {accounts, contexts} = await createAccounts(
        formatUrl(server).replace('nats:', 'tls:'),
        choices,
      )
      const tls = `tls {
  cert_file: ${JSON.stringify(resolve(choices.cert!))}
  key_file: ${JSON.stringify(resolve(choices.key!))}
}
`
      return {[`${server.name}.conf`]: `${basicConfig(server)}${tls}\n${accounts}`, ...contexts}
    },
  },
}

const formatUrl = ({host, port}: TemplateServer) => `nats://${host}:${port}`

const isLocal = (host: string) => /^(localhost|127\..*)$/.test(host)

/**
 * Listens on all interfaces unless the host is local: its public name may not belong to an
 * interface.
 */
const toListenHost = (host: string) => (isLocal(host) ? host : '0.0.0.0')

/** The first part of each configuration. */
export function basicConfig({name, host, port}: TemplateServer, domain?: string): string {
  return `server_name: "${name}"
listen: "${toListenHost(host)}:${port}"

jetstream {
  store_dir: "./data/${name}"${domain ? `\n  domain: ${domain}` : ''}
}

`
}

/**
 * The accounts APP and SYS with a user each, and contexts for them.
 *
 * @param moreAccounts the configuration of further accounts
 */
async function createAccounts(url: string, {ca}: TemplateChoices, moreAccounts = '') {
  const passwords = {app: generatePassword(), sys: generatePassword()}
  // For these long random passwords, a bcrypt cost above 4 would only slow down logins.
  const [app, sys] = await Promise.all([
    hashPassword(passwords.app, 4),
    hashPassword(passwords.sys, 4),
  ])

  const accounts = `# Hashes for more users: nats server passwd
accounts {
${moreAccounts}  APP {
    jetstream: enabled
    users: [{user: app, password: "${app}"}]
  }
  SYS {
    users: [{user: sys, password: "${sys}"}]
  }
}
system_account: SYS
`

  const contextText = (user: 'app' | 'sys', to = url) => {
    const login: Partial<Context> = {
      url: to,
      user,
      password: passwords[user],
      ca: ca && resolve(ca),
    }
    return contextToText({...emptyContext, ...login})
  }

  return {
    accounts,
    contextText,
    contexts: {'app.json': contextText('app'), 'sys.json': contextText('sys')},
  }
}
