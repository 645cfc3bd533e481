import {NotFoundError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {readPattern} from '#core/flags/pattern.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {type ErrorCode, errorsFlag, readErrorCodes} from '#topics/errors/table.ts'

/** Sort orders by the names of the Go client. */
const ORDERS: {[name: string]: 'error_code' | 'code' | 'description'} = {
  code: 'error_code',
  http: 'code',
  description: 'description',
  descr: 'description',
  d: 'description',
}

export default class ErrorsLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List JetStream error codes'
  static override aliases = ['errors:list']
  static override examples = examples('', '"stream name" description --reverse')
  static override args = {
    match: Args.string({
      default: '.',
      description: 'Regular expression to match description, comment or name',
    }),
    sort: Args.string({
      options: Object.keys(ORDERS),
      default: 'code',
      description: 'Sort by code, http or description',
    }),
  }
  static override flags = {
    errors: errorsFlag,
    reverse: Flags.boolean({char: 'R', allowNo: true, summary: 'Reverse the order'}),
  }

  async run() {
    const {args, flags} = await this.parse(ErrorsLs)
    const pattern = readPattern('MATCH', args.match, 'i')
    const texts = ({description, comment, constant}: ErrorCode) => [description, comment, constant]
    const found = readErrorCodes(flags.errors).filter((error) =>
      texts(error).some((text) => pattern.test(text)),
    )
    if (found.length === 0) throw new NotFoundError(`no errors match ${quote(args.match)}`)

    const order = ORDERS[args.sort]!
    found.sort((a, b) => {
      if (a[order] < b[order]) return -1
      if (a[order] > b[order]) return 1
      return a.error_code - b.error_code
    })
    if (flags.reverse) found.reverse()

    this.log(() => {
      const head = ['NATS Code', 'HTTP Error Code', 'Description', 'Comment', 'Go Constant']
      const rows = found.map((error) => [error.error_code, error.code, ...texts(error)])
      return renderTable('NATS Errors', head, rows, {
        shorten: ['Comment', 'Description'],
        drop: ['Comment', 'Go Constant', 'HTTP Error Code'],
      })
    })
    return found
  }
}
