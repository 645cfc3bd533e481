import {DecodeCommand} from '../../lib/topics/auth/jwt/decode-command.ts'

export default class JwtDecode extends DecodeCommand {
  static override aliases = ['de', 'd']
}
