import {mkdirSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {temporaryFolder} from './lifetime.ts'

/** Writes files to a new folder, and returns its path. Texts without a syntax or edition become proto3. */
export function writeProtos(files: {[path: string]: string | Buffer}): string {
  const folder = temporaryFolder()
  for (const [path, content] of Object.entries(files)) {
    const lacksSyntax = typeof content === 'string' && !/(syntax|edition) =/.test(content)
    mkdirSync(dirname(join(folder, path)), {recursive: true})
    writeFileSync(join(folder, path), lacksSyntax ? `syntax = "proto3"; ${content}` : content)
  }
  return folder
}

export const fromHex = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex')

/** A field with a length, such as a message. */
export function wrap(tag: string, content: Buffer): Buffer {
  const length: number[] = []
  let rest = content.length
  for (; rest > 127; rest >>>= 7) length.push((rest & 127) | 128)
  return Buffer.concat([fromHex(tag), Buffer.from([...length, rest]), content])
}

/** Every kind of field, in proto3 (`All`), proto2 (`Old`) and an edition (`New`). */
export const ALL_FIELDS = {
  'all.proto': `
    import "google/protobuf/any.proto";
    import "google/protobuf/duration.proto";
    import "google/protobuf/empty.proto";
    import "google/protobuf/field_mask.proto";
    import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto";
    import "google/protobuf/wrappers.proto";
    enum State { option allow_alias = true; OPEN = 0; PAID = 1; SETTLED = 1; }
    message All {
      int32 i32 = 1; int64 i64 = 2; uint32 u32 = 3; uint64 u64 = 4; sint32 s32 = 5; sint64 s64 = 6;
      float float = 7; double double = 8; string order_id = 9; bytes bytes = 10; bool bool = 11; State state = 12;
      All child = 13; repeated int32 numbers = 14; repeated All children = 15;
      fixed32 f32 = 16; fixed64 f64 = 17; sfixed32 sf32 = 18; sfixed64 sf64 = 19;
      map<string, All> by_name = 20; map<int64, State> by_id = 21; map<bool, string> by_flag = 22;
      oneof choice { string text = 23; int32 count = 24; }
      optional int32 maybe = 25;
      repeated float floats = 26;
      google.protobuf.Any any = 27; google.protobuf.Timestamp at = 28; google.protobuf.Duration took = 29;
      google.protobuf.FieldMask mask = 30; google.protobuf.Struct struct = 31; google.protobuf.Value value = 32;
      google.protobuf.ListValue list = 33; google.protobuf.Int64Value wrapped = 34; google.protobuf.Empty empty = 35;
    }
    message Small { int64 order_id = 1; State state = 2; repeated string tags = 3; map<string, float> prices = 4;
      optional bool paid = 5; Small next = 6; oneof to { string mail = 7; } google.protobuf.Timestamp at = 8; }`,
  'old.proto': `syntax = "proto2";
    enum Color { RED = 1; }
    message Old {
      required int32 id = 1; optional string name = 2 [default = "}//"]; repeated int32 numbers = 3;
      repeated int32 packed = 4 [packed = true]; optional Color color = 5;
      oneof choice { group MyGroup = 6 [deprecated = true] { oneof inner { int32 a = 1; } } }
      optional MyGroup plain = 7; optional int32 a_b = 8; optional int32 aB = 9;
      extensions 100 to max;
    }
    extend Old { optional string my_note = 100; }`,
  'new.proto': `edition = "2023";
    option features.field_presence = IMPLICIT;
    message New {
      int32 implicit = 1; int32 explicit = 2 [features.field_presence = EXPLICIT]; repeated int32 packed = 3;
      repeated int32 expanded = 4 [features.repeated_field_encoding = EXPANDED];
      New delimited = 5 [features.message_encoding = DELIMITED];
    }`,
}
