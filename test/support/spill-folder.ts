import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Where engines of tests put what exceeds their memory. DuckDB makes it, and removes it again. */
export const SPILL_FOLDER = join(tmpdir(), `tessera-spill-${process.pid}`);
