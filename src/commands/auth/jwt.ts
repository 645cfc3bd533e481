import {DecodeCommand} from '#topics/auth/show/decode-command.ts'

export default class AuthJwt extends DecodeCommand {
  static override summary = 'Show the claims of a JWT, like `nats jwt decode`'
}
