import {examples} from '#core/flags/flags.ts'
import {KindCommand} from '#topics/bench/commands/command.ts'
import {objectPut} from '#topics/bench/kinds/object-put.ts'

export default class BenchObjectPut extends KindCommand {
  readonly impact = 'writes'
  static override summary = 'Benchmark object store uploads'
  static override description =
    'Uploads the objects 0, 1 and so on. Each client uploads one object at a time, including its metadata. The bucket is created if it does not exist.'
  static override examples = examples(
    '--msgs 20 --size 256KiB',
    '--msgs 20 --bucket BENCHFILES --storage memory --chunk-size 64KiB --clients 2',
  )
  static override args = objectPut.args
  static override commonFlags = ['msgs', 'clients', 'size', 'bucket', 'replicas']
  static override flags = objectPut.flags
}
