/**
 * Builds the software bill of materials (SBOM) of the package, in CycloneDX 1.5 format. `npm sbom`
 * cannot do this, because it does not know which development dependencies end up in the bundle.
 * The document has no timestamp or serial number, so that builds are reproducible.
 */

/** Lists the bundled packages, and the dependencies that npm installs next to them. */
export function sbomOf(manifest, bundled) {
  const installed = Object.entries(manifest.dependencies).map(([name, version]) => ({
    name,
    version,
  }));
  const libraries = [...bundled.map((each) => each.manifest), ...installed].map((each) =>
    componentOf('library', each),
  );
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
