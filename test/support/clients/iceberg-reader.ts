/** PyIceberg, as an engine that reads a table of a running server (iceberg-reader.py). */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Tessera } from '../servers/tessera.ts';

export const ICEBERG_PACKAGES = ['pyiceberg[pyarrow]==0.12.0'];
const SCRIPT = join('test', 'clients', 'programs', 'iceberg-reader.py');

export interface Read {
  readonly snapshot: number;
  /** How many rows of its files are marked as deleted. */
  readonly deleted: number;
  /** Times are whole microseconds. */
  readonly rows: readonly Readonly<Record<string, string | number | null>>[];
}

export interface IcebergReader {
  /** Reads a snapshot, or the newest one. */
  read(snapshot?: number): Promise<Read>;
  stop(): void;
}

/** `packages` come from pythonPackages(). */
export function startReader(
  server: Pick<Tessera, 'url' | 'accessKeyId' | 'secretAccessKey'>,
  table: string,
  packages: NodeJS.ProcessEnv,
): IcebergReader {
  const key = {
    AWS_ACCESS_KEY_ID: server.accessKeyId,
    AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
  };
  const python = spawn('python3', [SCRIPT, server.url, table], {
    env: { ...process.env, ...packages, ...key },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const lines = createInterface(python.stdout)[Symbol.asyncIterator]();
  return {
    async read(snapshot) {
      python.stdin.write(`${snapshot ?? ''}\n`);
      const { value, done } = await lines.next();
      if (done === true) throw new Error('the reader has ended');
      return JSON.parse(value) as Read;
    },
    stop: () => void python.kill(),
  };
}
