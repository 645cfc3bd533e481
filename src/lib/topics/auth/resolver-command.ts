import {AccountCommand} from './command.ts'
import {type Audience, serverNames} from './resolver.ts'

/** The base of commands that ask the servers about accounts. */
export abstract class ResolverCommand extends AccountCommand {
  protected async findAudience(): Promise<Audience> {
    const names = await serverNames(await this.servers())
    return {nc: await this.connect(), names, timeout: (await this.settings()).timeout.value}
  }
}
