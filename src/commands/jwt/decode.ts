import {DecodeCommand} from '../../lib/auth/decode-command.ts'

export default class JwtDecode extends DecodeCommand {
  static override aliases = ['de', 'd']
}
