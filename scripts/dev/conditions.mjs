/** Like `node --conditions=development`, but only for the `imports` of our package.json. */
export function resolve(specifier, context, next) {
  if (specifier !== '#loader') return next(specifier, context)
  return next(specifier, {...context, conditions: [...context.conditions, 'development']})
}
