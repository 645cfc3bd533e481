const GROUP_FLAGS = ['pinned-groups', 'overflow-groups', 'prioritized-groups']

/** Flags that the tables of fields lack, because their value is not that of the field. */
export const INDIRECT_FLAGS: {[path: string]: string[]} = {
  no_ack: ['ack'],
  durable_name: ['ephemeral'],
  filter_subject: ['filter'],
  filter_subjects: ['filter'],
  deliver_policy: ['deliver'],
  opt_start_seq: ['deliver'],
  opt_start_time: ['deliver'],
  backoff: ['backoff'],
  priority_policy: GROUP_FLAGS,
  priority_groups: GROUP_FLAGS,
}

/** The flags of `add` and `edit` that set no field. */
export const FILE_AND_PROMPT_FLAGS = [
  'config',
  'interactive',
  'defaults',
  'update',
  'output',
  'validate',
  'force',
  'dry-run',
]
