import {expect} from 'vitest'
import type {Nats} from './cli.ts'

type Finding = {check: string; severity: 'critical' | 'warning'; object: string; evidence: string}

/**
 * Waits until `server doctor` reports all of these findings.
 *
 * @param wanted the check, its severity, and parts of the object and the evidence
 */
export async function finds(
  nats: Nats,
  wanted: [string, Finding['severity'], string, string][],
  options = '',
) {
  const findings = async () => {
    const {stdout} = await nats(`server doctor --timeout 2s --json ${options}`)
    return (JSON.parse(stdout) as {findings: Finding[]}).findings
  }

  const all = wanted.map(([check, severity, object, evidence]) =>
    expect.objectContaining({
      check,
      severity,
      object: expect.stringContaining(object),
      evidence: expect.stringContaining(evidence),
    }),
  )
  await expect.poll(findings).toEqual(expect.arrayContaining(all))
}
