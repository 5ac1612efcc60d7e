/**
 * Runs statements on a real Trino, whose memory connector holds a copy of the dataset. Trino shares
 * no code with Tessera, so it also finds errors of the analyser, which the reference mode has, too.
 */
import { type Dataset, MEASURES, type MeasureName, type Row } from './dataset.ts';
import { quoted, timestamp } from './grammar/context.ts';
import type { Result, Value } from './results.ts';

interface TypeSignature {
  readonly rawType: string;
  readonly arguments: readonly { readonly value: TypeSignature }[];
}

interface Page {
  readonly nextUri?: string;
  readonly columns?: readonly { readonly typeSignature: TypeSignature }[];
  readonly data?: readonly (readonly unknown[])[];
  readonly error?: {
    readonly message: string;
    readonly errorType: string;
    readonly errorName: string;
  };
}

const HEADERS = { 'X-Trino-User': 'tessera', 'X-Trino-Client-Capabilities': 'PARAMETRIC_DATETIME' };
const ROWS_PER_INSERT = 500;

export class Trino {
  readonly table = `memory.default.differential_${process.pid}`;
  readonly #url: string;

  constructor(url: string) {
    this.#url = url;
  }

  async load({ rows }: Dataset): Promise<void> {
    const measures = Object.entries(MEASURES).map(
      ([name, type]) => `${name} ${type.replace('TIMESTAMP', '$&(9)')}`,
    );
    const keys = 'host varchar, region varchar, measure_name varchar, time timestamp(9)';
    await this.drop();
    await this.#execute(
      `CREATE TABLE ${this.table} (${keys}, "measure_value::double" double, ${measures.join(', ')})`,
    );
    for (let from = 0; from < rows.length; from += ROWS_PER_INSERT) {
      const values = rows.slice(from, from + ROWS_PER_INSERT).map(rowText);
      await this.#execute(`INSERT INTO ${this.table} VALUES ${values.join(', ')}`);
    }
  }

  drop(): Promise<void> {
    return this.#execute(`DROP TABLE IF EXISTS ${this.table}`);
  }

  async query(sql: string): Promise<Result> {
    const rows: Value[][] = [];
    let page = await this.#fetch(`${this.#url}/v1/statement`, { method: 'POST', body: sql });
    for (;;) {
      const { error, columns = [], data = [], nextUri } = page;
      if (error) return { error: `${error.errorName}: ${error.message}`, isInternal: false };
      for (const row of data)
        rows.push(row.map((cell, at) => cellValue(cell, columns[at]?.typeSignature)));
      if (nextUri === undefined) return { rows };
      page = await this.#fetch(nextUri);
    }
  }

  async #execute(sql: string): Promise<void> {
    const result = await this.query(sql);
    if ('error' in result) throw new Error(`Trino: ${result.error}`);
  }

  async #fetch(url: string, request: RequestInit = {}): Promise<Page> {
    const response = await fetch(url, { ...request, headers: HEADERS });
    if (!response.ok) throw new Error(`Trino answered with status ${response.status}`);
    // Long integers are quoted, because JSON.parse would round them.
    const text = (await response.text()).replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, (token) =>
      /^-?\d{16,}$/.test(token) ? `"${token}"` : token,
    );
    return JSON.parse(text) as Page;
  }
}

function cellValue(cell: unknown, type: TypeSignature | undefined): Value {
  if (cell === null) return null;
  if (Array.isArray(cell)) return cell.map((each) => cellValue(each, type?.arguments[0]?.value));
  return type?.rawType === 'double' ? Number(cell) : String(cell);
}

function rowText({ host, region, measureName, timeMs, measures, value }: Row): string {
  const literal = (type: string, text: string | undefined): string => {
    if (text === undefined) return 'NULL';
    if (type === 'TIMESTAMP') return timestamp(Number(text));
    return type === 'VARCHAR' ? quoted(text) : `${type} '${text}'`;
  };
  const keys = [host, region, measureName].map((text) => literal('VARCHAR', text));
  const values = Object.entries(MEASURES).map(([name, type]) =>
    literal(type, measures[name as MeasureName]),
  );
  return `(${[...keys, timestamp(timeMs), literal('DOUBLE', value), ...values].join(', ')})`;
}
