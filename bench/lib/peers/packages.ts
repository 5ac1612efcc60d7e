/**
 * Downloads the other databases: Debian packages, which are unpacked but not installed, and
 * packages of npm, Maven, Go and conda-forge. Except for Debian's, what an earlier run has left is
 * used again.
 */
import { execFile } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
/** Building VictoriaMetrics takes several minutes on a small machine. */
const INSTALL_MS_MAX = 900_000;

export interface DebianPackage {
  /** The directory into which the package is unpacked, as its root. */
  readonly root: string;
  /** Upstream version, without the Debian revision. */
  readonly version: string;
}

/** Downloads and unpacks the newest version in the machine's APT sources. */
export async function unpackDebian(directory: string, name: string): Promise<DebianPackage> {
  const into = join(directory, name);
  const root = join(into, 'root');
  mkdirSync(root, { recursive: true });
  // apt-get drops privileges for downloads where it can, and its user needs write access here.
  chmodSync(into, 0o777);
  await run('apt-get', ['download', name], { cwd: into, timeout: INSTALL_MS_MAX });
  const file = readdirSync(into).find((entry) => entry.endsWith('.deb'));
  if (file === undefined) throw new Error(`apt-get download ${name} produced no package`);
  await run('dpkg-deb', ['-x', join(into, file), root]);
  return { root, version: /_(\d[\d.]*)/.exec(file)?.[1] ?? 'unknown' };
}

export interface NpmPackage {
  readonly version: string;
  /** A file in the directory from which the package is resolved. */
  readonly from: string;
}

export async function installNpm(
  directory: string,
  { name, version }: { readonly name: string; readonly version: string },
): Promise<NpmPackage> {
  const into = resolve(directory, `${name.replaceAll('/', '-')}-${version}`);
  const from = join(into, 'package.json');
  // npm writes this file last.
  if (existsSync(join(into, 'package-lock.json'))) return { version, from };
  mkdirSync(into, { recursive: true });
  writeFileSync(from, '{"private":true}');
  await install(into, 'npm', ['install', '--no-audit', '--no-fund', `${name}@${version}`]);
  return { version, from };
}

/** Downloads the artifact `group:name:version` with its dependencies; returns the JAR directory. */
export async function fetchJars(directory: string, artifact: string): Promise<string> {
  const [groupId, artifactId, version] = artifact.split(':');
  const into = resolve(directory, `${artifactId}-${version}`);
  const jars = join(into, 'jars');
  if (existsSync(jars)) return jars;
  mkdirSync(into, { recursive: true });
  writeFileSync(
    join(into, 'pom.xml'),
    `<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>bench</groupId><artifactId>peer</artifactId><version>1</version>
  <dependencies><dependency>
    <groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version>
  </dependency></dependencies>
</project>
`,
  );
  await install(into, 'mvn', [
    '--quiet',
    '--batch-mode',
    'dependency:copy-dependencies',
    '-DincludeScope=runtime',
    `-DoutputDirectory=${jars}.partial`,
  ]);
  renameSync(`${jars}.partial`, jars);
  return jars;
}

/**
 * Builds the program at `path` within a Go module, and lays it out like a Debian package. It is built
 * in the module's directory, because `go install` rejects a module that replaces a dependency.
 */
export async function buildGo(
  directory: string,
  {
    module,
    path,
    version,
  }: { readonly module: string; readonly path: string; readonly version: string },
): Promise<DebianPackage> {
  const root = resolve(directory, `${basename(path)}-${version}`);
  const program = join(root, 'usr', 'bin', basename(path));
  if (existsSync(program)) return { root, version };
  mkdirSync(root, { recursive: true });
  const { Dir } = JSON.parse(
    await install(root, 'go', ['mod', 'download', '-json', `${module}@v${version}`]),
  );
  await install(Dir, 'go', ['build', '-o', program, `./${path}`]);
  return { root, version };
}

/** Installs the same version of several packages with micromamba, and returns their root. */
export async function installConda(
  directory: string,
  names: readonly string[],
  version: string,
): Promise<string> {
  const root = resolve(directory, `${names[0]}-${version}`);
  const marker = join(root, 'installed');
  if (existsSync(marker)) return root;
  mkdirSync(directory, { recursive: true });
  await install(directory, 'micromamba', [
    ...['create', '--yes', '--quiet', '--prefix', root, '--channel', 'conda-forge'],
    ...names.map((name) => `${name}=${version}`),
  ]);
  writeFileSync(marker, '');
  return root;
}

/** Runs an installer and returns its output. It is killed if the benchmark exits. */
async function install(cwd: string, program: string, args: readonly string[]): Promise<string> {
  const installing = run(program, args, { cwd, timeout: INSTALL_MS_MAX });
  const kill = (): void => {
    installing.child.kill();
  };
  process.on('exit', kill);
  return (await installing.finally(() => process.off('exit', kill))).stdout;
}

/** Loads a package for which this repository has no type declarations. */
export function requireFrom<Exports>(from: string, name: string): Exports {
  return createRequire(from)(name);
}
