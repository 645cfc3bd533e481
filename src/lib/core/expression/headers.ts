import type {HeaderList} from '#core/message/headers.ts'
import {valuesByName} from '#core/message/record.ts'
import {NUMBER, TEXT, TEXT_OR_NUMBER, union, type ValueType} from './types.ts'

export const HEADERS: ValueType = {
  kind: 'map',
  value: union(TEXT, NUMBER, {kind: 'list', item: TEXT_OR_NUMBER}),
}

/**
 * The values of a header. It is a list, and a comparison with a single value holds if it does for
 * one of them.
 */
export class HeaderValues {
  readonly values: string[]

  constructor(values: string[]) {
    this.values = values
  }

  toJSON(): string[] {
    return this.values
  }
}

/** The headers of a message, whose names are found in any case. */
export class HeaderFields {
  private readonly list: HeaderList

  constructor(list: HeaderList = []) {
    this.list = list
  }

  /** Values of the name as it is written come first. */
  get(name: string): HeaderValues | undefined {
    const exact: string[] = []
    const others: string[] = []
    for (const [key, value] of this.list) {
      if (key === name) {
        exact.push(value.toWellFormed())
      } else if (key.length === name.length && key.toLowerCase() === name.toLowerCase()) {
        others.push(value.toWellFormed())
      }
    }

    const values = others.length > 0 ? exact.concat(others) : exact
    return values.length > 0 ? new HeaderValues(values) : undefined
  }

  toJSON(): {[name: string]: HeaderValues} {
    return Object.fromEntries(
      [...valuesByName(this.list)].map(([name, values]) => [name, new HeaderValues(values)]),
    )
  }
}
