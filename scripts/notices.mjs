/** Collects the licence texts of the bundled packages, which must be distributed with their code. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const LICENCE_FILE = /^(licen[cs]e|notice|copying)/i;
const HEADER = /^\s*\/\*[\s\S]*?\*\//;
const RULE = '='.repeat(80);

/** Returns one document that has each licence text once, below the packages that use it. */
export function noticesOf(bundled) {
  const packagesByLicence = new Map();
  for (const { directory, files, manifest } of bundled) {
    const { name, version, license } = manifest;
    const own = licenceText(directory) || `${license}, according to the package's manifest`;
    const text = [own, ...copyrightHeaders(files)].join('\n\n');
    const packages = packagesByLicence.get(text) ?? new Set();
    packagesByLicence.set(text, packages.add(`${name} ${version}`));
  }
  const sections = [...packagesByLicence].map(
    ([text, packages]) => `${RULE}\n${[...packages].join('\n')}\n\n${text}\n`,
  );
  const introduction = 'The files in this directory contain code from the following packages.';
  return `${introduction}\n\n${sections.join('\n')}`;
}

/** A file may have been adapted from another project, whose notice only its header has. */
function copyrightHeaders(files) {
  const headers = files
    .filter((file) => existsSync(file))
    .map((file) => HEADER.exec(readFileSync(file, 'utf8'))?.[0].trim() ?? '');
  return new Set(headers.filter((header) => /copyright/i.test(header)));
}

function licenceText(directory) {
  const files = readdirSync(directory).filter((name) => LICENCE_FILE.test(name));
  return files.map((name) => readFileSync(join(directory, name), 'utf8').trim()).join('\n\n');
}
