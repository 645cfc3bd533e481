import {
  Args,
  countFlag,
  durationLimit,
  emptyMeansNotGiven,
  Flags,
  type FlagValues,
  mayBeEmpty,
  repeatable,
  sizeLimit,
  textOrNoneFlag,
  withDefaultsInHelp,
  withFacts,
} from '#core/flags/flags.ts'
import {checkBucket} from './kind.ts'

const arg = Args.custom<string>({parse: async (input) => checkBucket(input)})

export const bucketArg = arg({required: true, description: 'Name of the bucket'})
export const chosenBucketArg = arg({
  description: 'Name of the bucket; if omitted, choose from a list',
})
export const listedBucketArg = arg({
  description: 'Bucket to list; if omitted, all buckets are listed',
})

export const bucketFlags = {
  description: Flags.string({
    ...mayBeEmpty,
    helpValue: 'TEXT',
    summary: "Description of the bucket; '' removes it",
  }),
  ttl: durationLimit({summary: 'Maximum age of values', isLifetime: true}),
  replicas: countFlag({summary: 'Number of replicas'}),
  'max-bucket-size': sizeLimit(-1)({summary: 'Maximum size of the bucket'}),
  tags: repeatable('TAG', 'Placement: only on servers with this tag', {
    ...emptyMeansNotGiven,
    aliases: ['tag'],
  }),
  cluster: textOrNoneFlag('NAME', 'Placement: in this cluster'),
  compress: withFacts(Flags.boolean({allowNo: true, summary: 'Compress the data on disk'}), {
    spellings: {s2: 'true', none: 'false'},
  }),
  metadata: repeatable('KEY=VALUE', 'Replace the metadata'),
}

export const newBucketFlags = withDefaultsInHelp(
  {
    ...bucketFlags,
    storage: withFacts(
      Flags.string({
        options: ['file', 'f', 'memory', 'm'],
        summary: 'Storage of the bucket',
      }),
      {spellings: {disk: 'file'}},
    ),
  },
  {replicas: '1', storage: 'file'},
)

/** Durations are in nanoseconds. */
export type BucketOptions = FlagValues<typeof newBucketFlags>

export const progress = Flags.boolean({
  allowNo: true,
  default: true,
  summary: 'Show progress on a terminal',
})

export const ignoreDigest = Flags.boolean({
  summary: 'Accept a wrong digest, which old clients stored',
})
