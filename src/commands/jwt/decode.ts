import {DecodeCommand} from '#topics/auth/show/decode-command.ts'

export default class JwtDecode extends DecodeCommand {
  static override aliases = ['jwt:de', 'jwt:d']
}
