import {isTrue} from './conditions.ts'
import type {Expression, TemplateValues} from './functions.ts'

export type Keyword = 'if' | 'else if' | 'else' | 'end'

/** Literal text, or an expression whose value is inserted. */
export type Part = string | Expression

/** The branch of `else` has no condition. */
type Branch = {condition?: Expression; parts: Part[]}

/** Rendering is recursive. */
const MAX_DEPTH = 100

export function renderParts(parts: Part[], values: TemplateValues): string {
  let result = ''
  for (const part of parts) result += typeof part === 'string' ? part : part.evaluate(values)
  return result
}

/** Collects the parts of a template. Everything from an `if` to its `end` becomes one part. */
export class Blocks {
  private readonly parts: Part[] = []
  /** A stack with the branches of each `if` whose `end` has not come yet. The innermost is last. */
  private readonly openBlocks: Branch[][] = []
  private readonly createError: (problem: string) => Error

  constructor(createError: (problem: string) => Error) {
    this.createError = createError
  }

  /** Adds a part to the current branch of the innermost `if`, or to the top level without one. */
  add(part: Part): void {
    const parts = this.openBlocks.at(-1)?.at(-1)?.parts ?? this.parts
    parts.push(part)
  }

  /** `if` opens a block, `else if` and `else` begin its next branch, and `end` closes it. */
  addKeyword(keyword: Keyword, condition?: Expression): void {
    if (keyword === 'if') {
      if (this.openBlocks.length === MAX_DEPTH) {
        throw this.createError(`{{if}} is nested more than ${MAX_DEPTH} levels deep`)
      }
      this.openBlocks.push([{condition, parts: []}])
      return
    }

    const branches = this.openBlocks.at(-1)
    if (!branches) throw this.createError(`{{${keyword}}} without {{if}}`)

    if (keyword === 'end') {
      this.openBlocks.pop()
      this.add({kind: 'text', evaluate: (values) => renderBranch(branches, values)})
      return
    }

    if (!branches.at(-1)?.condition) throw this.createError(`{{${keyword}}} after {{else}}`)
    branches.push({condition, parts: []})
  }

  finish(): Part[] {
    if (this.openBlocks.length > 0) throw this.createError('{{if}} without {{end}}')
    return this.parts
  }
}

function renderBranch(branches: Branch[], values: TemplateValues): string {
  const chosen = branches.find(({condition}) => !condition || isTrue(condition.evaluate(values)))
  return chosen ? renderParts(chosen.parts, values) : ''
}
