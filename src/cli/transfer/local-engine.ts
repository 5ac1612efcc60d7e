/** Opens an engine that may write only to one output directory and to its spill directory. */
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type Engine, openEngine } from '../../engine/api.ts';

const ENGINE_BYTES = 512 * 1024 * 1024;

export async function withEngine<Result>(
  directory: string,
  use: (engine: Engine) => Promise<Result>,
): Promise<Result> {
  const engine = await openEngineOn(directory);
  try {
    return await use(engine);
  } finally {
    await engine.close();
  }
}

async function openEngineOn(directory: string): Promise<Engine> {
  return await openEngine({
    memoryLimitBytes: ENGINE_BYTES,
    threads: 1,
    tempDirectory: join(tmpdir(), `tessera-transfer-${process.pid}`),
    allowedDirectories: [resolve(directory)],
  });
}
