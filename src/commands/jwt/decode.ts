import {DecodeCommand} from '../../lib/topics/auth/show/decode-command.ts'

export default class JwtDecode extends DecodeCommand {
  static override aliases = ['de', 'd']
}
