/**
 * Draws the history of a folder of logs, and imports it into an append-only table after each step.
 * Files grow, are read in mid-line, repaired and rotated, and their stored rows are updated,
 * deleted or expire. After every import, the table has each event once, or the import has stopped
 * without writing, and one of the flags that it names leads to the right table.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { ImportRecord } from '../../../src/base/rows/import-records.ts';
import { callOperation } from '../../../src/cli/call-operation.ts';
import { findServer } from '../../../src/cli/client.ts';
import type { ImportFlags } from '../../../src/cli/flags.ts';
import { storeFiles } from '../../../src/cli/transfer/import.ts';
import type { Random } from '../../../src/host/random.ts';
import { importIdOf } from '../../../src/import/history/overlapping-files.ts';
import { OverlappingFiles } from '../../../src/import/send/api.ts';
import { scaled } from '../../harness/scale.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import {
  type ClockedServer,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { testSeed } from '../../support/test-seed.ts';

let clocked: ClockedServer;
beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 100_000, args: ['--in-memory'] });
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
});
afterAll(async () => {
  vi.restoreAllMocks();
  await clocked?.server.dispose();
});

const DAY_MS = 86_400_000;
const STEPS = ['grow', 'grow', 'cut', 'repair', 'rotate', 'comment', 'begin alike'] as const;
const STATEMENTS = ['update', 'delete', 'expire'] as const;

/** Events may be equal in all their values. */
interface Event {
  readonly timeMs: number;
  readonly id: number;
  readonly amount: number;
}

interface Log {
  name: string;
  /** The id of its latest import. */
  id?: string;
  comment: string;
  events: Event[];
  /** Whether the last line is only half written, and so cannot be read. */
  isCut: boolean;
  /** The events that the table has taken, whatever has become of their rows. */
  taken: number;
  /** What the table holds of them. */
  rows: Event[];
  /** Whether it has changed otherwise than by growing since it was imported. */
  isRepaired: boolean;
  /** Whether it has an event that looks like one of another log. */
  isAlike: boolean;
}

class History {
  readonly steps: string[] = [];
  readonly #random: Random;
  readonly #table: string;
  readonly #folder: string;
  readonly #logs: Log[] = [];
  readonly #noted = new Set<string>();
  #nowMs: number;
  #ids = 0;

  constructor(seed: number, nowMs: number) {
    this.#random = seededRandom(seed);
    this.#table = `history_${seed}`;
    this.#folder = join(clocked.server.dataDir, this.#table);
    this.#nowMs = nowMs;
  }

  /** Resolves with the number of imports, and of those that stopped. */
  async run(): Promise<readonly [number, number]> {
    await clocked.createTable(this.#table, {
      ...retention(1, 30),
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    await this.#sql('ALTER TABLE $ SET PROPERTIES append_only = true');
    this.#newLog([]);
    const imports = 2 + this.#random.integer(3);
    let stopped = 0;
    for (let round = 0; round < imports; round++) {
      for (let left = round === 0 ? 1 : 2; left > 0; left--) this.#change();
      if (await this.#import()) stopped++;
      if (this.#random.integer(2) === 0) await this.#changeRows();
    }
    await this.#sql('DROP TABLE $');
    rmSync(this.#folder, { recursive: true });
    return [imports, stopped];
  }

  #pick<T>(all: readonly T[]): T {
    return all[this.#random.integer(all.length)]!;
  }

  #sql(text: string) {
    return clocked.rows(text.replace('$', `labs.${this.#table}`));
  }

  #newLog(events: Event[]): void {
    const log = { name: `log-${this.#ids++}.csv`, comment: '', events, isCut: false, taken: 0 };
    this.#logs.push({ ...log, rows: [], isRepaired: false, isAlike: events.length > 0 });
    this.#grow(this.#logs.at(-1)!, 3);
  }

  /** Half of the events are old enough to expire, and some are equal to the one before. */
  #grow(log: Log, least: number): void {
    log.isCut = false;
    for (let left = least + this.#random.integer(this.#pick([3, 40])); left > 0; left--) {
      const timeMs = this.#nowMs - this.#pick([1, 20]) * DAY_MS - 1000 * this.#random.integer(3);
      const own = { timeMs, id: this.#ids++, amount: 1 };
      const isEqual = left > least && this.#random.integer(6) === 0;
      log.events.push((isEqual && log.events.at(-1)) || own);
    }
  }

  #change(): void {
    const [step, log] = [this.#pick(STEPS), this.#pick(this.#logs)];
    this.steps.push(`${step} ${log.name}`);
    if (step === 'grow' || step === 'cut') this.#grow(log, 1);
    if (step === 'cut') log.isCut = true;
    if (step === 'comment') log.comment += `# restart ${this.#ids++}\n`;
    if (step === 'begin alike') {
      log.isAlike = true;
      this.#newLog([log.events[0]!]);
    }
    if (step === 'repair') {
      const at = this.#random.integer(log.events.length - 1);
      log.events[at] = { ...log.events[at]!, id: this.#ids++ };
      log.isRepaired ||= at < log.taken;
    }
    if (step === 'rotate') {
      this.#grow(log, 1);
      this.#newLog([]);
      this.#logs.at(-1)!.name = log.name;
      log.name = `rotated-${this.#ids++}.csv`;
    }
  }

  async #changeRows(): Promise<void> {
    const step = this.#pick(STATEMENTS);
    this.steps.push(step);
    const change = (apply: (rows: Event[]) => Event[]) => {
      for (const log of this.#logs) log.rows = apply(log.rows);
    };
    if (step === 'update') {
      await this.#sql('UPDATE $ SET amount = 7 WHERE n % 2 = 0');
      change((rows) => rows.map((row) => (row.id % 2 === 0 ? { ...row, amount: 7 } : row)));
    }
    if (step === 'delete') {
      await this.#sql(`DELETE FROM $ WHERE n % 3 < 2${this.#pick(['', ' PERMANENTLY'])}`);
      change((rows) => rows.filter(({ id }) => id % 3 === 2));
    }
    if (step === 'expire') {
      await clocked.updateTable(this.#table, retention(1, 10));
      await clocked.advance('1m');
      await clocked.updateTable(this.#table, retention(1, 30));
      this.#nowMs += 60_000;
      change((rows) => rows.filter(({ timeMs }) => timeMs > this.#nowMs - 10 * DAY_MS));
    }
    await this.#expectModel();
  }

  #save(): void {
    rmSync(this.#folder, { recursive: true, force: true });
    mkdirSync(this.#folder, { recursive: true });
    for (const { name, comment, events, isCut } of this.#logs) {
      const lines = events.map(
        ({ timeMs, id, amount }) => `${new Date(timeMs).toISOString()},till,${id},${amount}\n`,
      );
      if (isCut) lines.push(lines.pop()!.slice(0, 27));
      writeFileSync(join(this.#folder, name), `${comment}time,place,n,amount\n${lines.join('')}`);
    }
  }

  /** Resolves with the refusal, if there is one. */
  async #store(more: Partial<ImportFlags>): Promise<OverlappingFiles | undefined> {
    const { url: endpoint, accessKeyId, secretAccessKey } = clocked.server;
    vi.stubEnv('AWS_ACCESS_KEY_ID', accessKeyId);
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', secretAccessKey);
    const flags = {
      endpoint,
      database: 'labs',
      table: this.#table,
      connections: '2',
      dimensions: 'place',
      progress: `${this.#folder}.json`,
      rejected: `${this.#folder}.csv`,
      ...more,
    } as ImportFlags;
    try {
      await storeFiles([this.#folder], flags, findServer(flags, 'WRITE'));
      return undefined;
    } catch (error) {
      if (error instanceof OverlappingFiles) return error;
      throw error;
    }
  }

  /** Resolves with whether the import has stopped at first. */
  async #import(): Promise<boolean> {
    this.steps.push('import');
    this.#save();
    const refusal = await this.#store({});
    const repaired = this.#logs.filter(({ isRepaired }) => isRepaired);
    if (refusal !== undefined) {
      this.steps.push(refusal.message);
      await this.#expectModel();
      const mayStop = repaired.length > 0 || this.#logs.some(({ isAlike }) => isAlike);
      expect(mayStop, 'files that share nothing are not refused').toBe(true);
      // Only the user knows which of the named imports a repaired file corrects.
      const replaced = repaired.map(({ id }) => id);
      expect(refusal.replaceable).toEqual(expect.arrayContaining(replaced));
      const flags = { asNew: true, ...(replaced.length > 0 && { replaceImport: replaced.join() }) };
      expect(await this.#store(flags)).toBeUndefined();
    }
    for (const log of this.#logs) {
      if (log.isRepaired) Object.assign(log, { rows: [], taken: 0, isRepaired: false });
      const readable = log.events.length - (log.isCut ? 1 : 0);
      log.rows.push(...log.events.slice(log.taken, readable));
      log.taken = readable;
    }
    await this.#expectModel();
    await this.#noteIds();
    return refusal !== undefined;
  }

  /** Notes the id of each file that has just been recorded under its current name. */
  async #noteIds(): Promise<void> {
    const target = { DatabaseName: 'labs', TableName: this.#table };
    const body = Buffer.from(JSON.stringify(target));
    const listed = await callOperation(clocked.server.write, 'ListImports', body);
    const { Imports } = listed as { Imports: ImportRecord[] };
    for (const { name, file } of Imports.filter(
      (record) => !this.#noted.has(JSON.stringify([record.file, record.hash])),
    )) {
      const log = this.#logs.find((each) => name.endsWith(`/${each.name}`));
      if (log !== undefined) log.id = importIdOf(file);
    }
    for (const { file, hash } of Imports) this.#noted.add(JSON.stringify([file, hash]));
  }

  async #expectModel(): Promise<void> {
    const stored = await this.#sql('SELECT n, amount FROM $').catch((error: Error) => {
      // Until an import has written rows, the table has no such columns.
      if (this.#logs.some(({ taken }) => taken > 0)) throw error;
      return [];
    });
    const rows = this.#logs.flatMap((log) => log.rows.map(({ id, amount }) => `${id},${amount}`));
    expect(stored.map(String).sort(), this.steps.join('\n')).toEqual(rows.sort());
  }
}

test('each event of a changing folder is stored once', { timeout: 3_000_000 }, async () => {
  const count = scaled(150);
  let [imports, stopped] = [0, 0];
  for (let seed = testSeed * count; seed < (testSeed + 1) * count; seed++) {
    const [own, refused] = await new History(seed, await clocked.now()).run().catch((error) => {
      throw new Error(`seed ${seed}: ${error.message}`, { cause: error });
    });
    imports += own;
    stopped += refused;
  }
  console.log(`${count} histories: ${stopped} of ${imports} imports stopped`);
  // An import that refused everything would pass otherwise.
  expect(stopped).toBeLessThan(imports / 2);
});
