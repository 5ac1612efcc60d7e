/** Finds the npm packages whose code the build has bundled into dist/. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the directory, the package.json and the files of each package in the chunks of a build. */
export function bundledPackages(output) {
  const modules = output.flatMap(({ moduleIds = [] }) => moduleIds);
  const directories = new Set(modules.flatMap((id) => packageDirectory(id) ?? []));
  return [...directories].sort().map((directory) => ({
    directory,
    files: [...new Set(modules.filter((id) => packageDirectory(id) === directory))].sort(),
    manifest: JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')),
  }));
}

/** Takes the innermost package, because node_modules directories can be nested. */
function packageDirectory(module) {
  return /^.*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(module)?.[0];
}
