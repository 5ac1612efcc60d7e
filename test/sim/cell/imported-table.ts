/**
 * Append-only tables of a simulated cell that the importer fills from a log file, which grows and
 * is corrected. An import that fails is run again, as a user would. Afterwards the table has each
 * row of the file once. A replacement that fails leaves either the old rows or the new ones.
 */
import type { Mapping } from '../../../src/import/api.ts';
import {
  type BatchOutcome,
  type FileStore,
  type ImportTable,
  OverlappingFiles,
  openSources,
  RowSender,
  recognizeFiles,
  type SenderOptions,
  sendImport,
} from '../../../src/import/send/api.ts';
import type { SimSdk } from './sim-sdk.ts';

const IMPORTS_PER_TABLE = 5;
const ATTEMPTS_MAX = 200;
const MAPPING: Mapping = {
  time: { column: 'time', format: 'ms' },
  dimensions: { till: 'till' },
  measureName: { value: 'sales' },
  measures: { n: { column: 'n', type: 'bigint' } },
};

export class ImportedTable {
  readonly violations: string[] = [];
  /** The number of imports that have continued a file, and that have replaced one. */
  readonly counts = { continued: 0, replaced: 0 };
  #sdk: SimSdk;
  #tables = 0;
  #imports = 0;
  #attempts = 0;
  /** The file has a row for each of these. Neighbours may be equal. */
  #values: number[] = [];
  #timeMs = 0;
  /** Whether no request of an earlier import can still arrive, and add rows that were replaced. */
  #isClean = true;
  #working: Promise<void> = Promise.resolve();

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  get #name(): string {
    return `imported_${this.#tables}`;
  }

  async begin(): Promise<void> {
    this.#tables++;
    const sql = `CREATE TABLE IF NOT EXISTS sim.${this.#name} (time timestamp, till varchar, n bigint)
      WITH (append_only = true)`;
    while (!(await this.#sdk.execute(sql, this.#sdk.newToken()).catch(() => false)));
    [this.#imports, this.#values, this.#isClean] = [0, [], true];
    this.#timeMs = Math.floor(this.#sdk.nowMs) - 60_000;
  }

  /** Performs an action once the previous one has finished. */
  act(): Promise<void> {
    this.#working = this.#working.then(async () => {
      if (this.#imports++ === IMPORTS_PER_TABLE) await this.begin();
      const { random } = this.#sdk;
      const before = [...this.#values];
      const isCorrected = before.length > 0 && this.#isClean && random.integer(2) === 0;
      if (isCorrected) this.#values[0] = -this.#attempts;
      for (let left = 3 + random.integer(100); left > 0; left--)
        this.#values.push(this.#values.length >> 1);
      await this.#importUntilDone(isCorrected ? before : undefined);
      if (before.length > 0) this.counts[isCorrected ? 'replaced' : 'continued']++;
      await this.#expectOneOf(this.#values);
    });
    return this.#working;
  }

  async check(): Promise<void> {
    await this.#working;
    await this.#expectOneOf(this.#values);
  }

  /** `replaced` are the values of the table, if the file is a corrected version. */
  async #importUntilDone(replaced: readonly number[] | undefined): Promise<void> {
    let replace: readonly string[] = [];
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#import(replace);
      } catch (error) {
        if (attempt === ATTEMPTS_MAX) throw error;
        this.#sdk.trace(`client: an import has failed: ${(error as Error).message}`);
        if (error instanceof OverlappingFiles) {
          if (replaced === undefined) throw error;
          replace = error.replaceable;
        } else this.#isClean = false;
        if (replaced !== undefined) await this.#expectOneOf(replaced, this.#values);
        await this.#sdk.sleep(2000);
      }
    }
  }

  async #import(replace: readonly string[]): Promise<void> {
    const sdk = this.#sdk;
    const pinned = sdk.pinned();
    const call = async (operation: string, request: object) => {
      let retries = 2;
      const { answer, isClean } = await pinned.call(operation, request, () => retries-- > 0);
      this.#isClean &&= isClean || operation === 'ListImports';
      return answer;
    };
    const target = { database: 'sim', table: this.#name, load: `LOAD${++this.#attempts}` };
    const table: ImportTable = { ...target, call, query: (sql) => sdk.query(sql) };
    const streams: SenderOptions = {
      ...target,
      post: async (body) =>
        (await call('LoadColumns', Buffer.from(body)))['Outcomes'] as BatchOutcome[],
      pause: (error) => Promise.reject(error),
    };
    const store = this.#store();
    const source = { files: await openSources(store, { path: 'a.csv' }, {}), mapping: MAPPING };
    const files = await recognizeFiles(store, { ...source, table, load: target.load, replace });
    await sendImport(
      store,
      { ...source, recognized: files && { table, files } },
      {
        connections: 2,
        sender: new RowSender(streams),
        streams,
        name: target.load,
        rowsMin: sdk.random.integer(2) === 0 ? 1 : 1000,
        signal: new AbortController().signal,
        onDone: ({ rejected }) => this.violations.push(...rejected.map(({ reason }) => reason)),
      },
    );
  }

  /** A Blob would be read outside of the simulated time. */
  #store(): FileStore {
    const lines = this.#values.map((n) => `${this.#timeMs + (Math.abs(n) % 3)},a,${n}\n`);
    const bytes = new TextEncoder().encode(`time,till,n\n${lines.join('')}`);
    const slice = (from: number, until: number) => ({
      arrayBuffer: async () => bytes.slice(from, until).buffer,
    });
    return {
      open: async (name) => ({ name, size: bytes.length, modifiedMs: 0, slice }),
      gunzip: (packed) => packed,
    };
  }

  async #expectOneOf(...states: (readonly number[])[]): Promise<void> {
    const textOf = (values: readonly number[]) => values.toSorted((a, b) => a - b).join();
    const rows = await this.#sdk.query(`SELECT n FROM sim.${this.#name}`);
    const stored = textOf(rows.map(Number));
    if (!states.map(textOf).includes(stored))
      this.violations.push(`${this.#name} has ${stored} instead of ${textOf(states.at(-1)!)}`);
  }
}
