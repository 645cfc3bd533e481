import {randomUUID} from 'node:crypto'
import {rmSync} from 'node:fs'
import {dirname} from 'node:path'
import {describeError} from '#core/base/errors.ts'
import {type RunLogin, runLoginFile} from '#core/connection/login/local-login.ts'
import {makeFolder, replaceFile} from '#core/os/files.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {AnyLogin} from './any-login.ts'
import {cleanUpAtExit} from './processes.ts'
import type {LocalServer} from './start.ts'

/** The user of the system account that `server run` adds to servers without a configuration. */
export class SystemUser {
  readonly login: {user: string; password: string}
  private readonly anyLogin?: AnyLogin
  /** The files with the login. They are removed by `stop`, or else when this program ends. */
  private readonly loginFiles: {file: string; release(): void}[] = []

  /** @param anyLogin admits unknown logins, which the servers refuse without it */
  constructor(user: string, anyLogin?: AnyLogin) {
    this.login = {user, password: randomUUID()}
    this.anyLogin = anyLogin
  }

  get serverOptions() {
    return {
      systemUser: this.login.user,
      systemPassword: this.login.password,
      calloutIssuer: this.anyLogin?.publicKey,
    }
  }

  /** Admits the logins of clients, and saves this one for commands in other terminals. */
  async start(servers: LocalServer[], reporter: Reporter): Promise<void> {
    await Promise.all(
      servers.map(({url}) => this.anyLogin?.serve(url, this.login, 'nats server run')),
    )
    try {
      for (const {port} of servers) this.save(runLoginFile(port))
    } catch (error) {
      // Containers often have no home folder that can be written.
      reporter.warn(
        `could not save the login for \`nats server\` commands: ${describeError(error).message}`,
      )
    }
  }

  private save(file: string): void {
    const login: RunLogin = {...this.login, pid: process.pid}
    makeFolder(dirname(file), 0o700)
    replaceFile(file, JSON.stringify(login))
    this.loginFiles.push({file, ...cleanUpAtExit({folder: file})})
  }

  async stop(): Promise<void> {
    for (const {file, release} of this.loginFiles) {
      release()
      rmSync(file, {force: true})
    }
    await this.anyLogin?.close()
  }
}
