/**
 * Builds the software bill of materials (SBOM) of the package, in CycloneDX 1.5 format. `npm sbom`
 * cannot do this, because it does not know which development dependencies end up in the bundle.
 * The document has no timestamp or serial number, so that builds are reproducible.
 */

/** Takes the package.json of the project, and those of the packages that users get with it. */
export function sbomOf(manifest, packages) {
  const libraries = packages.map((each) => componentOf('library', each));
  // One version of a package can be installed in several directories.
  const components = new Map(libraries.map((component) => [component.purl, component]));
  const application = componentOf('application', manifest);
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: application },
    components: [...components.values()],
    dependencies: [{ ref: application.purl, dependsOn: [...components.keys()] }],
  };
}

function componentOf(type, { name, version, license }) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  const licenses = typeof license === 'string' ? [{ expression: license }] : undefined;
  return { type, 'bom-ref': purl, name, version, purl, licenses };
}
