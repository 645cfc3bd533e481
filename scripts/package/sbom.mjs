/**
 * Renders the software bill of materials in the CycloneDX format, because scanners see no
 * dependencies in a bundle. The libraries inside Bun are not listed: its packages do not state
 * their versions. The npm package has neither a `bunVersion` nor a `date`.
 */
export function renderSbom({version, date, bundledPackages, bunVersion}) {
  const runtime = {
    ...describePackage({name: 'bun', version: bunVersion, license: 'MIT'}),
    type: 'platform',
  }

  // npm may have installed one version in several folders.
  const libraries = new Map(
    bundledPackages.map(describePackage).map((library) => [library.purl, library]),
  )
  const components = [...(bunVersion ? [runtime] : []), ...libraries.values()]

  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: {
      timestamp: date?.toISOString(),
      component: {
        type: 'application',
        'bom-ref': 'nats',
        name: 'nats',
        version,
        licenses: [{expression: 'Apache-2.0'}],
      },
    },
    components,
    dependencies: [{ref: 'nats', dependsOn: components.map(({purl}) => purl)}],
  }
  return `${JSON.stringify(sbom, null, 2)}\n`
}

function describePackage({name, version, license}) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`
  return {
    type: 'library',
    'bom-ref': purl,
    name,
    version,
    purl,
    licenses: license ? [{expression: license}] : [],
  }
}
