import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The spill directory of test engines. DuckDB creates and removes it. */
export const SPILL_FOLDER = join(tmpdir(), `tessera-spill-${process.pid}`);
