import type {Expression, TemplateValue} from './functions.ts'

/** As in Go, everything is true except false, 0 and the empty text. */
export const isTrue = (value: TemplateValue): boolean => Boolean(value)

/** Texts are compared by their bytes, as in Go. */
function compare(one: TemplateValue, other: TemplateValue): number {
  if (typeof one === 'string' && typeof other === 'string') {
    return Buffer.compare(Buffer.from(one), Buffer.from(other))
  }
  if (one < other) return -1
  return one > other ? 1 : 0
}

/** @throws Error if the arguments do not suit the function */
type Compile = (name: string, args: Expression[]) => Expression

const comparison =
  (holds: (order: number) => boolean): Compile =>
  (name, [first, ...others]) => {
    if (!first || others.length === 0 || (others.length > 1 && name !== 'eq')) {
      throw new Error(`${name} takes two values: {{if ${name} Count 1}}`)
    }

    const isOrdering = name !== 'eq' && name !== 'ne'
    const isComparable = first.kind !== 'mixed' && !(isOrdering && first.kind === 'boolean')
    const wrong = others.find(({kind}) => kind !== first.kind || !isComparable)
    if (wrong) {
      throw new Error(`${name} cannot compare a ${describe(first)} with a ${describe(wrong)}`)
    }

    return {
      kind: 'boolean',
      evaluate(values) {
        const value = first.evaluate(values)
        return others.some((other) => holds(compare(value, other.evaluate(values))))
      },
    }
  }

const describe = ({kind}: Expression) => (kind === 'mixed' ? 'value of varying type' : kind)

/** `and` and `or` return the first argument that decides the result, or else the last one. */
const connective =
  (decisive: boolean): Compile =>
  (name, [first, ...others]) => {
    if (!first) throw new Error(`${name} takes values: {{if ${name} (gt Count 1) (lt Count 5)}}`)

    return {
      kind: others.every(({kind}) => kind === first.kind) ? first.kind : 'mixed',
      evaluate(values) {
        let value = first.evaluate(values)
        for (const other of others) {
          if (isTrue(value) === decisive) break
          value = other.evaluate(values)
        }
        return value
      },
    }
  }

const negation: Compile = (_, [value, ...others]) => {
  if (!value || others.length > 0) throw new Error('not takes one value: {{if not (eq Count 1)}}')
  return {kind: 'boolean', evaluate: (values) => !isTrue(value.evaluate(values))}
}

const constant =
  (value: boolean): Compile =>
  (name, args) => {
    if (args.length > 0) throw new Error(`${name} takes no arguments`)
    return {kind: 'boolean', evaluate: () => value}
  }

/** The functions of Go's templates for conditions. */
export const CONDITIONS = new Map<string, Compile>([
  ['eq', comparison((order) => order === 0)],
  ['ne', comparison((order) => order !== 0)],
  ['lt', comparison((order) => order < 0)],
  ['le', comparison((order) => order <= 0)],
  ['gt', comparison((order) => order > 0)],
  ['ge', comparison((order) => order >= 0)],
  ['and', connective(false)],
  ['or', connective(true)],
  ['not', negation],
  ['true', constant(true)],
  ['false', constant(false)],
])
