import {CliError, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {durationFlag, examples, Flags, withDefaultsInHelp} from '#core/flags/flags.ts'
import {goDuration} from '#core/output/human.ts'
import {getCertificate} from '#core/wire/internals.ts'
import type {CertificateInfo} from '#topics/account/certificates.ts'

const WEEK_MS = 7 * 86_400_000

export default class AccountTls extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Show the server's TLS certificates"
  static override description =
    'Prints the certificates in PEM format, with comments. The exit code is 1 if one expires soon or is revoked.'
  static override examples = examples(
    '--server tls://nats.example.net --no-pem --expire-warn 30d',
    '--server tls://nats.example.net --ocsp --json',
  )
  static override flags = withDefaultsInHelp(
    {
      'expire-warn': durationFlag({
        summary: 'Fail if a certificate expires within this time; 0 to disable',
      }),
      ocsp: Flags.boolean({
        summary: 'Show the OCSP status of the certificate, if the server provides it',
      }),
      pem: Flags.boolean({allowNo: true, default: true, summary: 'Print the certificates'}),
    },
    {'expire-warn': '1w'},
  )

  /** `ocsp.status` is `good`, `revoked`, `unknown`, `not signed by the authority` or `none`. */
  async run() {
    const {flags} = await this.parse(AccountTls)
    const {'expire-warn': warnWithinMs = WEEK_MS, pem} = flags

    // Bun never requests the OCSP status, so a revoked certificate would look like one without a
    // status.
    if (flags.ocsp && EXECUTABLE === 'bun') {
      throw new UsageError(
        '--ocsp: this executable cannot request the OCSP status',
        'use the npm package of nats for this flag',
      )
    }

    const presented = getCertificate(await this.connect())
    if (!presented) {
      throw new CliError('the connection does not use TLS', {
        hint: 'connect with a URL that begins with tls://, or with --tlsca',
      })
    }

    const {listCertificateChain} = await import('#core/connection/tls/chain.ts')
    const {describeCertificate, readStaple} = await import('#topics/account/certificates.ts')
    const chain = listCertificateChain(presented.peer)
    const certificates = chain.map(describeCertificate)
    const expiring = certificates.filter(
      ({expires}) => warnWithinMs > 0 && Date.parse(expires) < Date.now() + warnWithinMs,
    )
    const ocsp = flags.ocsp ? ((await readStaple(presented, chain)) ?? {status: 'none'}) : undefined

    this.log('# TLS Verified Chains count: 1\n\n# chain: 1')
    for (const [i, certificate] of certificates.entries()) {
      this.log(`# chain=1 cert=${i + 1} isCA=${certificate.is_ca} Subject="${certificate.subject}"`)
      if (expiring.includes(certificate)) {
        this.log(
          `# EXPIRING SOON: within ${goDuration(warnWithinMs)} of ${goTime(certificate.expires)}`,
        )
      }
      this.log(describe(certificate))
      if (pem) this.log(certificate.pem.trimEnd())
    }

    if (ocsp) this.log(`# OCSP: ${ocsp.status}`)
    const result = {certificates, ocsp}
    const [firstExpiring] = expiring
    if (firstExpiring) {
      const name = firstExpiring.subject || firstExpiring.dns_names[0] || 'the server'
      throw new CliError(
        `the certificate of ${name} expires soon: ${goTime(firstExpiring.expires)}`,
        {result},
      )
    }
    if (ocsp?.status === 'revoked') {
      throw new CliError('the certificate of the server is revoked', {result})
    }

    return result
  }
}

/** `2036-11-18 21:12:05 +0000 UTC`, as Go writes it. */
const goTime = (time: string) => `${time.slice(0, 19).replace('T', ' ')} +0000 UTC`

function describe({
  expires,
  dns_names,
  ip_addresses,
  emails,
  uris,
  serial,
  signed_with,
}: CertificateInfo): string {
  const names = {
    'DNS Names': dns_names,
    'IP Addresses': ip_addresses,
    'Email Addresses': emails,
    URIs: uris,
  }
  return [
    `#   Expiration: ${goTime(expires)}`,
    ...Object.entries(names).flatMap(([kind, list]) =>
      list.length > 0 ? [`#   SAN: ${kind}: [${list.join(' ')}]`] : [],
    ),
    `#   Serial: ${serial}`,
    `#   Signed-with: ${signed_with}`,
  ].join('\n')
}
