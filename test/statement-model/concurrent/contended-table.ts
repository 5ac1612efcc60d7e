/**
 * One table with which several clients work at once, and the history of what they were told.
 *
 *   ids from 1      the few rows that all clients compete for
 *   ids from 1000   the bulk of a statement, which keeps it open for many writes; read as id 100
 *   ids below 0     rows that are appended without a statement. Those may be seen in part, so they
 *                   are only counted.
 *
 * Each operation writes a value of `v` that no other one has. A mutation changes the rows of its
 * snapshot, so it misses those that are appended before it commits.
 */
import { type Effect, History, type Row, type State, textOf } from './history.ts';
import { apiCall, execute, isRetried, type Outcome, pause, type Site } from './site.ts';
import { WRITERS, type Writer } from './writers.ts';

interface Kind {
  readonly definition: string;
  readonly appends?: true;
  readonly isLookup?: true;
  readonly idType: 'bigint' | 'varchar';
  readonly writers: readonly (keyof typeof WRITERS)[];
  readonly value?: string;
}

const APPENDING = 'WITH (append_only = true)';
export const KINDS = {
  ordinary: {
    definition: '(time timestamp, id varchar, v bigint)',
    idType: 'varchar',
    writers: ['lines'],
  },
  keyed: {
    definition: '(time timestamp, id bigint, v bigint, PRIMARY KEY (time, id))',
    idType: 'bigint',
    writers: ['lines'],
  },
  lookup: {
    definition: '(id bigint PRIMARY KEY, v bigint)',
    isLookup: true,
    idType: 'bigint',
    writers: ['lines'],
  },
  log: {
    definition: `(time timestamp, id varchar, v bigint) ${APPENDING}`,
    appends: true,
    idType: 'varchar',
    writers: ['lines', 'lines', 'records', 'bareRecords', 'bareColumns', 'import'],
  },
  keyless: {
    definition: '(time timestamp, id bigint, v bigint)',
    appends: true,
    idType: 'bigint',
    writers: ['import'],
  },
  events: {
    definition: `(time timestamp, id bigint, v bigint) ${APPENDING}`,
    appends: true,
    idType: 'bigint',
    writers: ['lines', 'import'],
  },
  samples: {
    definition: `(time timestamp, id varchar, "measure_value::double" double) ${APPENDING}`,
    appends: true,
    idType: 'varchar',
    writers: ['samples', 'otlp'],
    value: '"measure_value::double"',
  },
} as const satisfies Record<string, Kind>;

const KEYS = 3;
const BULK_ID = 100;
const DOOMED = /Row \d+ was rejected/;
/** Other errors of a statement are faults of the server. */
const EXPECTED =
  /^$|Throttling|ServiceUnavailable|InternalServer|cancel|was stopped|pagination token|Run it again|being removed|ran for more than|no longer be repeated/i;

/** Returns undefined if the statement cannot succeed. */
type Change = (
  state: State,
) => { readonly rows: readonly Row[]; readonly changed: number } | undefined;

interface Appended {
  readonly count: number;
  /** The most times that the rows may have been stored. */
  copiesMax: number;
  acknowledgedAt: number;
}

export class ContendedTable {
  readonly violations: string[] = [];
  /** How many operations of each kind have ended with a known outcome. */
  readonly counts: Record<string, number> = {};
  site: Site;
  readonly #name: string;
  readonly #kind: Kind;
  readonly #bulkRows: number;
  readonly #history = new History();
  readonly #appended = new Map<number, Appended>();
  /** The values that were written over others without a statement. */
  readonly #points: { readonly v: number; end: number }[] = [];
  readonly #timeMs: number;
  /** An upsert that reads is isolated only from statements, so it replaces the other protocols. */
  readonly #increments: boolean;
  #values = 0;
  #lastSeen = new Set<number>();

  constructor(site: Site, options: { name: string; kind: Kind; bulkRows: number }) {
    this.site = site;
    this.#name = options.name;
    this.#kind = options.kind;
    this.#bulkRows = options.bulkRows;
    this.#timeMs = Math.floor(site.nowMs()) - 60_000;
    this.#increments = !options.kind.appends && site.random.integer(2) === 0;
  }

  async create(): Promise<void> {
    const sql = `CREATE TABLE IF NOT EXISTS ${this.#table} ${this.#kind.definition}`;
    while ((await execute(this.site, sql)).kind === 'failed');
    await this.#insert({ keys: [1, 2, 3] });
  }

  /** Performs a random operation. */
  act(): Promise<void> {
    const { random } = this.site;
    const key = 1 + random.integer(KEYS);
    const keys = random.integer(2) === 0 ? [key] : [key, 1 + (key % KEYS)];
    const bulk = 1 + random.integer(this.#bulkRows);
    const read = () => this.read();
    const write = () => (this.#increments ? this.#increment(key) : this.#write(key, bulk));
    const acts = [
      ...[read, read, read, write, write],
      () => this.#insert({ keys }),
      () => this.#insert({ keys, bulk }),
      () => this.#insert({ keys, bulk, end: 'invalid' }),
      () => this.#insert({ keys, bulk, end: 'invalid' }),
      () => this.#insert({ keys, bulk, end: 'cancelled' }),
      () => this.#delete(key),
      () => this.#delete(key),
      () => this.#update(key),
      write,
      () => this.#copy(),
    ];
    return acts[random.integer(acts.length)]!();
  }

  async read(table = this.#name, start = this.#history.now()): Promise<void> {
    const sql = `SELECT least(CAST(id AS bigint), ${BULK_ID}), CAST(${this.#v} AS bigint), count(*)
      FROM ${this.site.database}.${table} GROUP BY 1, 2`;
    let outcome = await this.#execute(sql);
    while (outcome.kind === 'failed' && this.violations.length === 0)
      outcome = await this.#execute(sql);
    if (outcome.kind === 'failed') return;
    const all = outcome.rows.map(([id, v, count]) => ({ id: +id!, v: +v!, count: +count! }));
    this.#checkAppended(all, start);
    // Rows of other protocols belong to no snapshot, so a query may get those that overlap it.
    const recent = this.#points.filter(({ end }) => end > start);
    const loose = all.filter((row) => recent.some(({ v }) => v === row.v)).map(({ id }) => id);
    const shown = (rows: readonly Row[]) => textOf(without(rows, loose).filter(({ id }) => id > 0));
    if (table === this.#name) this.#lastSeen = new Set(all.map(({ v }) => v));
    this.#count('read');
    this.#history.done(
      start,
      `${table} has ${shown(all)}`,
      (state) => (shown(state.rows) === shown(all) ? state : undefined),
      this.site.hasMembers,
    );
  }

  /** The copy must have the rows of some moment during the backup. */
  async backUp(): Promise<void> {
    const [start, copy] = [this.#history.now(), `${this.#name}_${++this.#values}`];
    if (!(await this.site.restoreAs?.(this.#name, copy))) return;
    this.#count('backup');
    await this.read(copy, start);
  }

  /** Call it when no operation is in progress. */
  check(): void {
    if (this.#history.isExplained) return;
    const { definition } = this.#kind;
    this.violations.push(`no order explains ${this.#name} ${definition}:\n${this.#history}`);
  }

  get #table(): string {
    return `${this.site.database}.${this.#name}`;
  }

  get #v(): string {
    return this.#kind.value ?? 'v';
  }

  #id(sql: string | number): string {
    return `CAST(${sql} AS ${this.#kind.idType})`;
  }

  #insertOf(id: string, v: number, rest: string, isValid = 'true'): string {
    const { isLookup, value } = this.#kind;
    const time = `if(${isValid}, from_milliseconds(${this.#timeMs}))`;
    const columns = isLookup
      ? { id: this.#id(`if(${isValid}, ${id})`), v }
      : { time, id: this.#id(id), [this.#v]: v, ...(value && { measure_name: "'metric'" }) };
    return `INSERT INTO ${this.#table} (${Object.keys(columns)}) SELECT ${Object.values(columns)} ${rest}`;
  }

  async #insert(options: { keys: number[]; bulk?: number; end?: 'invalid' | 'cancelled' }) {
    const { keys, bulk = 0, end } = options;
    const { appends } = this.#kind;
    const v = ++this.#values * 1000;
    const last = keys.length + bulk;
    // The bulk of an append shares a few keys, and so competes for slots.
    const bulkId = appends ? `1000 + n % 50` : `${v * 100} + n`;
    const sql = this.#insertOf(
      `if(n <= ${keys.length}, element_at(ARRAY[${keys}], least(n, ${keys.length})), ${bulkId})`,
      v,
      `FROM UNNEST(sequence(1, ${last})) AS t (n) ${appends ? '' : 'ON CONFLICT DO UPDATE'}`,
      end === 'invalid' ? `n < ${last}` : undefined,
    );
    const name = `insert of ${v} at ${keys}, and ${bulk} more`;
    const running = this.#change(end ?? 'insert', name, `/* ${v} */ ${sql}`, ({ rows, begun }) => {
      // Nothing deletes the bulk, so the last query shows whether the statement has committed.
      if (end === 'invalid' || (bulk > 0 && !this.#lastSeen.has(v))) return undefined;
      const added = [...keys.map((id) => ({ id, count: 1 })), { id: BULK_ID, count: bulk }]
        .filter(({ count }) => count > 0)
        .map((row) => ({ ...row, v, missedBy: begun }));
      return { rows: [...(appends ? rows : without(rows, keys)), ...added], changed: last };
    });
    await Promise.all([
      running,
      end === 'cancelled' && this.#cancel(`/* ${v} */ INSERT INTO ${this.#table} `),
    ]);
  }

  async #cancel(text: string): Promise<void> {
    await pause(this.site);
    const running = await execute(this.site, 'SHOW QUERIES');
    const row = running.kind === 'done' && running.rows.find((each) => each.join().includes(text));
    if (row) await this.site.endpoint().post(apiCall('CancelQuery', { QueryId: row[0] }));
  }

  #increment(key: number): Promise<void> {
    const v = ++this.#values * 1000;
    const sql = this.#insertOf(`${key}`, v, 'ON CONFLICT DO UPDATE SET v = v + 1');
    return this.#change('increment', `increment of ${key}, or else ${v}`, sql, ({ rows }) => {
      const stored = rows.find(({ id }) => id === key);
      return { rows: withRow(rows, key, stored === undefined ? v : stored.v + 1), changed: 1 };
    });
  }

  #delete(key: number): Promise<void> {
    return this.#mutate('delete', key, `DELETE FROM ${this.#table}`, () => []);
  }

  #update(key: number): Promise<void> {
    const v = ++this.#values * 1000;
    const sql = `UPDATE ${this.#table} SET ${this.#v} = ${v}`;
    return this.#mutate('update', key, sql, (row) => [{ ...row, v }]);
  }

  #mutate(kind: string, key: number, head: string, change: (row: Row) => Row[]): Promise<void> {
    const own = this.#kind.appends && ++this.#values;
    const sql = `${head} WHERE id = ${this.#id(key)}`;
    const isSelected = ({ id, missedBy }: Row) => id === key && !(own && missedBy?.includes(own));
    const apply: Change = ({ rows, begun }) => {
      if (own && !begun.includes(own)) return undefined;
      const changed = rows.filter(isSelected).reduce((sum, { count }) => sum + count, 0);
      return { rows: rows.flatMap((row) => (isSelected(row) ? change(row) : row)), changed };
    };
    return this.#change(kind, sql, sql, apply, own);
  }

  /**
   * `mutation` numbers a statement that takes its snapshot at one moment, and commits at another.
   */
  async #change(kind: string, name: string, sql: string, apply: Change, mutation?: number) {
    const start = this.#history.now();
    const outcome = await this.#execute(sql);
    if (outcome.kind === 'failed' && outcome.isCertain)
      return this.#count(`${kind}, without effect`);
    const count = outcome.kind === 'done' ? Number(outcome.rows[0]?.[0]) : undefined;
    const add = (text: string, effect: Effect) =>
      this.#history[count === undefined ? 'inDoubt' : 'done'](start, `${kind}: ${text}`, effect);
    if (count !== undefined) this.#count(kind);
    if (mutation)
      add('its snapshot', ({ rows, begun }) => ({ rows, begun: [...begun, mutation].sort() }));
    add(`${name}, with ${count} rows`, (state) => {
      const after = apply(state);
      if (after === undefined || after.changed !== (count ?? after.changed)) return undefined;
      const others = (all: readonly number[] = []) => all.filter((each) => each !== mutation);
      const rows = after.rows.map((row) => ({ ...row, missedBy: others(row.missedBy) }));
      return { rows, begun: others(state.begun) };
    });
  }

  async #copy(): Promise<void> {
    const [start, copy] = [this.#history.now(), `${this.#name}_${++this.#values}`];
    const columns = `CAST(id AS bigint) AS id, CAST(${this.#v} AS bigint) AS v`;
    const sql = `CREATE TABLE ${this.site.database}.${copy} AS SELECT ${columns} FROM ${this.#table}`;
    const outcome = await execute(this.site, sql.replace(/ AS v\b/, ` AS ${this.#v}`));
    if (outcome.kind === 'failed') return;
    this.#count('copy');
    await this.read(copy, start);
  }

  /** Writes without a statement, and retries as the server says. */
  async #write(key: number, bulk: number): Promise<void> {
    const { site } = this;
    const { appends, writers, idType } = this.#kind;
    const name = writers[site.random.integer(writers.length)]!;
    const writer: Writer = WRITERS[name];
    const v = ++this.#values * 1000;
    const points = {
      database: site.database,
      table: this.#name,
      isKeyed: !appends || idType === 'varchar',
      id: appends ? -key : key,
      v,
      timeMs: this.#timeMs,
      count: appends ? Math.min(bulk, 100) : 1,
    };
    const appended = { count: points.count, copiesMax: 1, acknowledgedAt: Infinity };
    const point = { v, end: Infinity };
    if (appends) this.#appended.set(v, appended);
    else this.#points.push(point);
    const effect: Effect = (state) => ({ ...state, rows: withRow(state.rows, key, v) });
    let endpoint = site.endpoint();
    for (let attempt = 1; ; attempt++) {
      const start = this.#history.now();
      const response = await endpoint.post(writer.request(points, attempt));
      if (!isRetried(response)) {
        if (response.status >= 300 || /Rejected":\[\{|__type/.test(response.body))
          this.violations.push(`${name} of ${v} to ${this.#name} is refused: ${response.body}`);
        if (!appends) this.#history.done(start, `${name} of ${v} at ${key}`, effect);
        point.end = this.#history.now();
        appended.acknowledgedAt = point.end;
        this.#count(attempt === 1 ? name : `${name}, retried`);
        return;
      }
      // Two attempts in doubt can take effect at any later moments, as more could.
      if (!appends && attempt <= 2)
        this.#history.inDoubt(start, `${name} of ${v} at ${key}`, effect);
      await pause(site);
      // A request without an id is recognized only by the process that has refused it.
      const isRemembered = response.status !== 0 && endpoint.isUnchanged();
      if (!writer.hasId && !isRemembered) appended.copiesMax++;
      if (writer.hasId || !isRemembered) endpoint = site.endpoint();
    }
  }

  #checkAppended(rows: readonly Row[], start: number): void {
    for (const [v, { count, copiesMax, acknowledgedAt }] of this.#appended) {
      const found = rows.find((row) => row.v === v)?.count ?? 0;
      if (found > count * copiesMax || (found < count && acknowledgedAt < start))
        this.violations.push(
          `${count} rows were appended to ${this.#name}, but ${found} are there`,
        );
    }
  }

  async #execute(sql: string): Promise<Outcome> {
    const outcome = await execute(this.site, sql);
    if (
      outcome.kind === 'failed' &&
      !EXPECTED.test(outcome.message) &&
      !DOOMED.test(outcome.message)
    )
      this.violations.push(`${sql} fails: ${outcome.message}`);
    return outcome;
  }

  #count(kind: string): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
  }
}

function without(rows: readonly Row[], keys: readonly number[]): readonly Row[] {
  return rows.filter(({ id }) => !keys.includes(id));
}

function withRow(rows: readonly Row[], id: number, v: number): readonly Row[] {
  return [...without(rows, [id]), { id, v, count: 1 }];
}
