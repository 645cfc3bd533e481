import {isTrue} from './conditions.ts'
import type {Builtin, TemplateValues} from './functions.ts'

export type Keyword = 'if' | 'else if' | 'else' | 'end'

type Part = string | Builtin

/** The branch of `else` has no condition. */
type Branch = {condition?: Builtin; parts: Part[]}

/** Rendering is recursive. */
const MAX_DEPTH = 100

export function renderParts(parts: Part[], values: TemplateValues): string {
  let result = ''
  for (const part of parts) result += typeof part === 'string' ? part : part.of(values)
  return result
}

/** Collects the parts of a template. Everything from an `if` to its `end` becomes one part. */
export class Blocks {
  private readonly parts: Part[] = []
  /** The branches of each `if` whose `end` has not come yet. */
  private readonly open: Branch[][] = []
  private readonly createError: (problem: string) => Error

  constructor(createError: (problem: string) => Error) {
    this.createError = createError
  }

  add(part: Part): void {
    const parts = this.open.at(-1)?.at(-1)?.parts ?? this.parts
    parts.push(part)
  }

  follow(keyword: Keyword, condition?: Builtin): void {
    if (keyword === 'if') {
      if (this.open.length === MAX_DEPTH) {
        throw this.createError(`{{if}} is nested more than ${MAX_DEPTH} levels deep`)
      }
      this.open.push([{condition, parts: []}])
      return
    }

    const branches = this.open.at(-1)
    if (!branches) throw this.createError(`{{${keyword}}} without {{if}}`)

    if (keyword === 'end') {
      this.open.pop()
      this.add({kind: 'text', of: (values) => renderBranch(branches, values)})
      return
    }

    if (!branches.at(-1)?.condition) throw this.createError(`{{${keyword}}} after {{else}}`)
    branches.push({condition, parts: []})
  }

  finish(): Part[] {
    if (this.open.length > 0) throw this.createError('{{if}} without {{end}}')
    return this.parts
  }
}

function renderBranch(branches: Branch[], values: TemplateValues): string {
  const chosen = branches.find(({condition}) => !condition || isTrue(condition.of(values)))
  return chosen ? renderParts(chosen.parts, values) : ''
}
