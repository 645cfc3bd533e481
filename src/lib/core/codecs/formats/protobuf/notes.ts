import {listFirst, MAX_LISTED} from './list.ts'

/**
 * Collects what the JSON of one body lacks. A body can have millions of faults, so only the first
 * are kept.
 */
export class Notes {
  /** The numbers of unknown fields, by the name of their message. */
  private unknownFields?: Map<string, Set<number>>
  private others?: Set<string>

  /** @param text the end of a sentence about the body */
  add(text: string): void {
    this.others ??= new Set()
    if (this.others.size < MAX_LISTED) this.others.add(text)
  }

  addUnknownField(message: string, number: number): void {
    this.unknownFields ??= new Map()
    const numbers = this.unknownFields.get(message) ?? new Set()
    if (numbers.size <= MAX_LISTED) numbers.add(number)
    if (this.unknownFields.size < MAX_LISTED) this.unknownFields.set(message, numbers)
  }

  /** The end of a sentence about the body; undefined if nothing is missing. */
  describe(): string | undefined {
    if (!this.unknownFields && !this.others) return undefined

    const unknown = [...(this.unknownFields ?? [])].map(([message, numbers]) => {
      const fields = numbers.size > 1 ? 'fields' : 'field'
      return `is shown without ${fields} ${listFirst([...numbers])}, which ${message} does not have`
    })
    return [...unknown, ...(this.others ?? [])].join('; it ')
  }
}
