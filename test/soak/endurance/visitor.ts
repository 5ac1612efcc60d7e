/** An account that keeps moving between the deployment, which is the cell `home`, and a second cell. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { freePorts } from '../../../src/cli/processes/free-ports.ts';
import { CLUSTER_KEY } from '../../support/servers/cluster.ts';
import {
  clientsOf,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { clockFlags, type HomeCell } from './deployment.ts';

const KEY = { accountId: '222222222222', accessKeyId: 'VISITOR', secretAccessKey: 'on-the-move' };
const ROWS = 1000;
/** Only the rows of this many visits are kept, so that the account does not grow. */
const VISITS_KEPT = 3;
const RETRIES_MS_MAX = 240_000;

export class Visitor {
  moves = 0;
  readonly home: HomeCell;
  readonly away: Tessera;
  readonly #files: readonly string[];

  private constructor(files: readonly string[], port: number, away: Tessera) {
    this.#files = files;
    this.home = { flags: [...files, '--cell', 'home'], keys: files.at(-1)!, port };
    this.away = away;
  }

  static async start(directory: string, nowMs: number): Promise<Visitor> {
    const ports = await freePorts(2);
    const [home, away] = ports.map((port) => {
      return { ingest: `http://127.0.0.1:${port}`, query: `http://127.0.0.1:${port}` };
    });
    const [cells, keys] = [join(directory, 'cells.json'), join(directory, 'keys.json')];
    await writeFile(cells, JSON.stringify({ cells: { home, away }, defaultCell: 'home' }));
    await writeFile(keys, JSON.stringify({ keys: [CLUSTER_KEY, KEY] }), { mode: 0o600 });
    const files = ['--cells-file', cells, '--credentials-file', keys];
    const server = await startTessera({
      dataDir: join(directory, 'away'),
      args: [...files, '--cell', 'away', '--port', `${ports[1]}`, ...clockFlags(nowMs)],
      key: CLUSTER_KEY,
      startMsMax: 120_000,
    });
    return new Visitor(files, ports[0]!, server);
  }

  /** Adds rows, moves to the other cell, and checks the rows there. A crash may interrupt it. */
  async move(): Promise<void> {
    const visit = this.moves++;
    await this.#sql('CREATE SCHEMA IF NOT EXISTS trip');
    await this.#sql(
      'CREATE TABLE IF NOT EXISTS trip.log (time timestamp, stop varchar, visit bigint) WITH (magnetic_retention = 40d)',
    );
    await this.#sql(`DELETE FROM trip.log WHERE visit <= ${visit - VISITS_KEPT}`);
    await this.#sql(
      `INSERT INTO trip.log SELECT bin(now(), 1d), '${visit} ' || CAST(n AS varchar), ${visit}
       FROM UNNEST(sequence(1, ${ROWS})) AS stops (n)`,
    );
    const args = [
      KEY.accountId,
      '--to',
      visit % 2 ? 'home' : 'away',
      '--keep',
      '0',
      '--leave-files',
    ];
    await retried(async () => {
      const { code, stderr } = await runCommand(['cells', 'move', ...args, ...this.#files]);
      if (code !== 0) throw new Error(stderr);
    });
    const stops = await this.#sql('SELECT count(DISTINCT stop), max(visit) FROM trip.log');
    expect(stops).toEqual([[`${ROWS * Math.min(this.moves, VISITS_KEPT)}`, `${visit}`]]);
  }

  /** The client keeps the address of its first cell. */
  #sql(text: string) {
    const { query } = clientsOf({ ...KEY, url: `http://127.0.0.1:${this.home.port}` });
    return retried(() => rowsOf(query, text)).finally(() => query.destroy());
  }
}

async function retried<T>(attempt: () => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + RETRIES_MS_MAX;
  for (; ; await sleep(1000)) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      console.log(`the moving account retries after ${error}`);
    }
  }
}
