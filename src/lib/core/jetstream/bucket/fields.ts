import type {Fields} from '../config/fields.ts'
import {STREAM_FIELDS} from '../config/stream-fields.ts'

/** The fields of a stream, with the flags that set them for a bucket. */
export const BUCKET_FIELDS: Fields = {
  ...STREAM_FIELDS,
  max_msgs_per_subject: {...STREAM_FIELDS.max_msgs_per_subject, flag: 'history'},
  max_age: {...STREAM_FIELDS.max_age, flag: 'ttl'},
  max_bytes: {...STREAM_FIELDS.max_bytes, flag: 'max-bucket-size'},
  max_msg_size: {...STREAM_FIELDS.max_msg_size, flag: 'max-value-size'},
  // Older servers ignore subject transforms, and would keep the subjects of the source bucket.
  sources: {...STREAM_FIELDS.sources, since: '2.10.0'},
  compression: {...STREAM_FIELDS.compression, flag: 'compress'},
  placement: {
    kind: {fields: {cluster: {kind: 'text', flag: 'cluster'}, tags: {kind: 'texts', flag: 'tags'}}},
  },
  subject_delete_marker_ttl: {...STREAM_FIELDS.subject_delete_marker_ttl, flag: 'marker-ttl'},
  allow_msg_ttl: {...STREAM_FIELDS.allow_msg_ttl, flag: 'marker-ttl'},
}
