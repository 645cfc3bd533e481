import {expect, test} from 'vitest'
import {type Finding, renderFindings, worstFirst} from '#core/output/layout/findings.ts'

const finding = (check: string, n: number, command?: string): Finding => ({
  check,
  severity: check === 'bad' ? 'critical' : 'warning',
  object: `N${n}`,
  evidence: 'is wrong',
  command,
})

test('shows five findings of each check, and a shared command once', async () => {
  const findings = worstFirst([
    ...Array.from({length: 7}, (_, i) => finding('same', i, 'nats one')),
    ...Array.from({length: 6}, (_, i) => finding('own', i, `nats ${i}`)),
    finding('bad', 1),
  ])

  const checks = {
    same: {title: 'Same'},
    own: {title: 'Own', why: 'It hurts.'},
    bad: {title: 'Bad'},
    well: {title: 'Well'},
  }

  expect(String(await renderFindings(findings, checks, '7 servers'))).toBe(`CRITICAL Bad
  N1: is wrong

WARNING Same
  N0: is wrong
  N1: is wrong
  N2: is wrong
  N3: is wrong
  N4: is wrong
  and 2 more
  → nats one

WARNING Own
  It hurts.
  N0: is wrong
  → nats 0
  N1: is wrong
  → nats 1
  N2: is wrong
  → nats 2
  N3: is wrong
  → nats 3
  N4: is wrong
  → nats 4
  and 1 more

Fix first: N1: is wrong
1 critical, 13 warnings in 7 servers`)
})

test('a cause counts once, and is repeated below other problems', async () => {
  const effects = [finding('bad', 1), finding('same', 2)]
  const cause = {title: 'N1 is down', advice: 'start it', findings: effects, lines: ['N1: silent']}
  const render = async (findings: Finding[]) =>
    String(await renderFindings(findings, {same: {title: 'Same'}}, '2 servers', {cause}))

  expect(await render(effects)).toBe(`CRITICAL N1 is down
  N1: silent
  → start it

1 critical, 0 warnings in 2 servers`)
  expect((await render([...effects, finding('same', 3)])).split('\n').slice(-2)).toEqual([
    'Fix first: N1 is down: start it',
    '1 critical, 1 warning in 2 servers',
  ])
})
