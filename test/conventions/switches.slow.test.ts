import {expect, test} from 'vitest'
import type {DeclaredFlags} from '#core/flags/facts.ts'
import {globalFlags} from '#core/flags/flags.ts'
import {commandClasses, parseWith, requiredArgs} from '#support/program/classes.ts'

test.each(commandClasses)('each switch of %s takes a value', async (_, Class) => {
  const read = (...words: string[]) =>
    parseWith(Class, [...words, ...requiredArgs(Class)]).then(
      ({args, flags}) => ({args, flags}),
      (error: Error) => error.message,
    )

  const flags = {...globalFlags, ...Class.flags} as DeclaredFlags
  for (const [name, {type, char, allowNo, canBeOff}] of Object.entries(flags)) {
    if (type !== 'boolean') continue

    const on = await read(`--${name}`)
    const off = await (allowNo ? read(`--no-${name}`) : read())
    if (canBeOff && typeof off === 'object') off.flags[name] = false

    expect(await read(`--${name}=true`), name).toEqual(on)
    expect(await read(`--${name}=false`), name).toEqual(off)
    expect(await read(`--${name}`, char ? `-${char}=no` : `--${name}=0`), name).toEqual(off)
    if (allowNo) expect(await read(`--no-${name}=false`), name).toEqual(on)
  }
})
