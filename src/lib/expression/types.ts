/** What is known about a value before an expression is evaluated. Types can be recursive, so fields are functions. */
export type ValueType =
  | {kind: 'any'}
  | {kind: 'nil'}
  | {kind: 'boolean'}
  | {kind: 'text'}
  | {kind: 'number'}
  /** The value is one of the names, or a number that has no name. */
  | {kind: 'enum'; names: string[]}
  | {kind: 'list'; item: ValueType}
  /** Any keys are possible. */
  | {kind: 'map'; value: ValueType}
  /** Only these fields are possible. */
  | {kind: 'object'; fields: () => Map<string, ValueType>}
  | {kind: 'union'; options: ValueType[]}
