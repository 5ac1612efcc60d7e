/**
 * Fetches the other databases: packages of Debian, which are unpacked but not installed, and
 * packages of npm and Maven. They lie in a folder that is removed when the benchmark ends.
 */
import { execFile } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
const INSTALL_MS_MAX = 300_000;

export interface DebianPackage {
  /** The folder in which the package's files lie as they would under `/`. */
  readonly root: string;
  /** Version of the program, without the revisions of the package. */
  readonly version: string;
}

/** Fetches the newest version that the machine's package sources have. */
export async function unpackDebian(folder: string, name: string): Promise<DebianPackage> {
  const into = join(folder, name);
  const root = join(into, 'root');
  mkdirSync(root, { recursive: true });
  // apt-get downloads as a user of its own where it can, and that user has to write here.
  chmodSync(into, 0o777);
  await run('apt-get', ['download', name], { cwd: into, timeout: INSTALL_MS_MAX });
  const file = readdirSync(into).find((entry) => entry.endsWith('.deb'));
  if (file === undefined) throw new Error(`apt-get download ${name} left no package behind`);
  await run('dpkg-deb', ['-x', join(into, file), root]);
  return { root, version: /_(\d[\d.]*)/.exec(file)?.[1] ?? 'unknown' };
}

export interface NpmPackage {
  readonly version: string;
  /** A file inside of the folder that packages are resolved from. */
  readonly from: string;
}

export async function installNpm(
  folder: string,
  { name, version }: { readonly name: string; readonly version: string },
): Promise<NpmPackage> {
  const into = join(folder, name.replaceAll('/', '-'));
  mkdirSync(into, { recursive: true });
  const from = join(into, 'package.json');
  writeFileSync(from, '{"private":true}');
  await install(into, 'npm', ['install', '--no-audit', '--no-fund', `${name}@${version}`]);
  return { version, from };
}

/** The folder with the JAR of an artifact, `group:name:version`, and those that it needs. */
export async function fetchJars(folder: string, artifact: string): Promise<string> {
  const [groupId, artifactId, version] = artifact.split(':');
  const into = join(folder, `${artifactId}-jars`);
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

/** Runs an installation, which is killed if the benchmark ends. */
async function install(cwd: string, program: string, args: readonly string[]): Promise<void> {
  const installing = run(program, args, { cwd, timeout: INSTALL_MS_MAX });
  const kill = (): void => {
    installing.child.kill();
  };
  process.on('exit', kill);
  await installing.finally(() => process.off('exit', kill));
}

/** What a package exports. This checkout has no types for it. */
export function requireFrom<Exports>(from: string, name: string): Exports {
  return createRequire(from)(name);
}
