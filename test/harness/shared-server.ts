/**
 * Starts the server that sharedTessera() gives to test files, before the first of them runs. Each
 * file has an access key and an account of its own, so that all can use the same names for their
 * databases and buckets.
 */
import { writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { occupyMainThread } from '../support/servers/occupy-main-thread.ts';
import { makeDataDir, startTessera } from '../support/servers/tessera.ts';

declare module 'vitest' {
  interface ProvidedContext {
    readonly sharedServer: string;
  }
}

export async function setup(project: TestProject): Promise<() => Promise<void>> {
  const { testFiles } = await project.globTestFiles();
  const keys = testFiles.map((path, at) => ({
    accessKeyId: basename(path),
    secretAccessKey: basename(path),
    accountId: String(at + 1).padStart(12, '0'),
  }));
  const dataDir = await makeDataDir();
  await writeFile(join(dataDir, 'credentials.json'), JSON.stringify({ keys }));
  const server = await startTessera({ dataDir });
  // Tests with their own servers mostly use the main thread, so these cover the other way.
  await occupyMainThread(server.url);
  project.provide('sharedServer', server.url);
  return server.dispose;
}
