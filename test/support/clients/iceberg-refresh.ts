/** Unmodified Iceberg clients that load a table once, and then refresh it on request. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { CatalogUser } from './iceberg-client.ts';
import { ICEBERG_PACKAGES } from './iceberg-reader.ts';
import { installed, pythonPackages, runInstaller } from './installed-tools.ts';

const PROGRAMS = join('test', 'clients', 'programs');
const POM = join(PROGRAMS, 'iceberg-java.pom.xml');
const COPY = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies';

export interface Refreshed {
  /** PyIceberg reads the rows. The Java client counts them in the files of its scan plan. */
  readonly rows: number;
  /** The names, separated by commas. */
  readonly columns: string;
  /** The number of delete files in the scan plan, summed over its data files. */
  readonly deleteFiles: number;
}

export interface RefreshingClient {
  refresh(): Promise<Refreshed>;
  stop(): void;
}

export function startPyIceberg(user: CatalogUser, table: string): RefreshingClient {
  const args = [join(PROGRAMS, 'iceberg-refresh.py'), ...argsOf(user, table)];
  return start('python3', args, pythonPackages(ICEBERG_PACKAGES));
}

export function startJavaClient(user: CatalogUser, table: string): RefreshingClient {
  const program = join(PROGRAMS, 'IcebergRefresh.java');
  return start('java', ['-cp', join(installedJars(), '*'), program, ...argsOf(user, table)], {});
}

function argsOf({ url, accessKeyId, secretAccessKey }: CatalogUser, table: string): string[] {
  return [url, table, `${accessKeyId}:${secretAccessKey}`];
}

/** Downloads the libraries into a directory that later runs reuse. */
function installedJars(): string {
  return installed([readFileSync(POM, 'utf8')], (target) =>
    runInstaller('mvn', '-q', '-B', '-f', POM, COPY, `-DoutputDirectory=${target}`),
  );
}

function start(command: string, args: string[], more: NodeJS.ProcessEnv): RefreshingClient {
  const env = { ...process.env, ...more };
  const child = spawn(command, args, { env });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const closed = new Promise((resolve) => child.once('close', resolve));
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += chunk;
  });
  return {
    async refresh() {
      child.stdin.write('\n');
      const { value, done } = await lines.next();
      if (done !== true) return JSON.parse(value) as Refreshed;
      throw new Error(`${command} exited with ${await closed}: ${errors}`);
    },
    stop: () => void child.kill(),
  };
}
