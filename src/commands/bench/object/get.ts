import {KindCommand} from '#topics/bench/commands/command.ts'
import {objectGet} from '#topics/bench/kinds/object-get.ts'

export default class BenchObjectGet extends KindCommand {
  readonly impact = 'reads'
  static override summary = 'Benchmark object store downloads'
  static override description =
    'Downloads the objects 0, 1 and so on, which `nats bench object put` stores, and verifies their digests. Each client downloads one object at a time.'
  static override examples = [
    'nats bench object put --msgs 20 --size 256KiB && nats bench object get --msgs 20',
  ]
  static override args = objectGet.args
  static override commonFlags = ['msgs', 'clients', 'duration', 'bucket']
  static override flags = objectGet.flags
}
