/**
 * The cells known to this process: just itself, or those in the cells file, which is reloaded when
 * it changes. An invalid version of the file is ignored.
 */
import {
  type CellDirectory,
  InvalidCells,
  MappedCells,
  parseCells,
  singleCell,
} from '../cells/api.ts';
import type { Config } from '../host/config/config.ts';
import { followFiles, readText } from '../host/followed-file.ts';
import type { Logger } from '../host/logger.ts';
import { nodeDisk } from '../host/node-disk.ts';
import { systemTimers } from '../host/timers.ts';

/** Throws InvalidCells, which names the file. */
export async function openCells(config: Config, logger: Logger): Promise<CellDirectory> {
  const { cellsFile: path, cell, publicUrl } = config;
  if (path === undefined) {
    return singleCell(publicUrl === undefined ? undefined : new URL(publicUrl));
  }
  const text = await readText(nodeDisk, path).catch((error: Error) => {
    throw new InvalidCells(`the cells file cannot be read: ${error.message}`);
  });
  const cells = new MappedCells(readMap(text, { path, cell }), cell);
  const failed = (err: unknown): void => {
    logger.error({ err, path }, 'the cells file cannot be used; keeping the last valid version');
  };
  followFiles({
    disk: nodeDisk,
    timers: systemTimers,
    paths: [path],
    texts: [text],
    failed,
    changed([now = '']) {
      try {
        cells.replace(readMap(now, { path, cell }));
        logger.info({ path }, 'the cells file has changed');
      } catch (error) {
        if (!(error instanceof InvalidCells)) throw error;
        failed(error);
      }
    },
  });
  return cells;
}

function readMap(
  text: string,
  { path, cell }: { readonly path: string; readonly cell: string | undefined },
): ReturnType<typeof parseCells> {
  try {
    const map = parseCells(text);
    if (cell === undefined || map.cells.has(cell)) return map;
    throw new InvalidCells(`there is no cell '${cell}', which this server is`);
  } catch (error) {
    if (!(error instanceof InvalidCells)) throw error;
    throw new InvalidCells(`${path}: ${error.message}`);
  }
}
