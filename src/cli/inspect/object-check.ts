/**
 * Verifies a magnetic store Parquet object from its file alone, by reading its checksum and footer.
 * It uses a separate engine that only reads the object directory.
 */

import { stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { quotedText } from '../../base/text/sql-quotes.ts';
import { type Engine, EngineError, openEngine, readRows } from '../../engine/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { fileChecksum } from '../../magnetic/api.ts';

export interface ObjectFooter {
  readonly rows: number;
  readonly rowGroups: number;
  /** Names of the columns in the file. */
  readonly columns: readonly string[];
}

export interface CheckedObject {
  readonly bytes: number;
  readonly crc32: number;
  /** The footer, or a text that says why it cannot be read. */
  readonly footer: ObjectFooter | string;
}

const ENGINE_BYTES = 256 * 1024 * 1024;

export class ObjectChecker {
  readonly #engine: Engine;

  private constructor(engine: Engine) {
    this.#engine = engine;
  }

  static async open(directory: string): Promise<ObjectChecker> {
    const engine = await openEngine({
      memoryLimitBytes: ENGINE_BYTES,
      threads: 1,
      tempDirectory: `${tmpdir()}/tessera-inspect-${process.pid}`,
      allowedDirectories: [directory],
    });
    return new ObjectChecker(engine);
  }

  /** Throws the operating system's error when there is no such file. */
  async check(path: string): Promise<CheckedObject> {
    const found = { ...(await fileChecksum(nodeDisk, path)), footer: await this.#footer(path) };
    // A running server may have deleted the file meanwhile, which the engine would report as
    // damage.
    if (typeof found.footer === 'string') await stat(path);
    return found;
  }

  async close(): Promise<void> {
    await this.#engine.close();
  }

  async #footer(path: string): Promise<ObjectFooter | string> {
    const literal = quotedText(path);
    try {
      const [file] = await readRows(
        this.#engine,
        `SELECT num_rows, num_row_groups FROM parquet_file_metadata([${literal}])`,
      );
      const columns = await readRows(
        this.#engine,
        `SELECT name FROM parquet_schema([${literal}]) WHERE num_children IS NULL`,
      );
      return {
        rows: Number(file?.[0]),
        rowGroups: Number(file?.[1]),
        columns: columns.map(([name]) => String(name)),
      };
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      return error.message;
    }
  }
}
