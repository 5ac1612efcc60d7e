/**
 * Downloads the other databases: Debian packages, which are unpacked but not installed, and npm and
 * Maven packages. An npm package or a Go program that an earlier run has left is used again.
 */
import { execFile } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
const INSTALL_MS_MAX = 300_000;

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
  const into = join(directory, `${name.replaceAll('/', '-')}-${version}`);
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
  const into = join(directory, `${artifactId}-jars`);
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
  const jars = join(into, 'jars');
  await install(into, 'mvn', [
    '--quiet',
    '--batch-mode',
    'dependency:copy-dependencies',
    '-DincludeScope=runtime',
    `-DoutputDirectory=${jars}`,
  ]);
  return jars;
}

/** Builds a Go program, and lays it out like a Debian package. */
export async function buildGo(
  directory: string,
  path: string,
  version: string,
): Promise<DebianPackage> {
  const root = join(directory, `${basename(path)}-${version}`);
  if (existsSync(join(root, 'usr', 'bin', basename(path)))) return { root, version };
  const target = `GOBIN=${join(root, 'usr', 'bin')}`;
  await install(directory, 'env', [target, 'go', 'install', `${path}@v${version}`]);
  return { root, version };
}

/** Runs an installer, and kills it if the benchmark exits. */
async function install(cwd: string, program: string, args: readonly string[]): Promise<void> {
  const installing = run(program, args, { cwd, timeout: INSTALL_MS_MAX });
  const kill = (): void => {
    installing.child.kill();
  };
  process.on('exit', kill);
  await installing.finally(() => process.off('exit', kill));
}

/** Loads a package for which this repository has no type declarations. */
export function requireFrom<Exports>(from: string, name: string): Exports {
  return createRequire(from)(name);
}
