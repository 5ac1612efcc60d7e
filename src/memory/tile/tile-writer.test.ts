import { describe, expect, it } from 'vitest';
import {
  ALL_TIME,
  batchOf,
  columnTypes,
  HandLog,
  type ModelRow,
  nextTurn,
  readRows,
  SHARD,
  seriesNamed,
  TABLE,
  TILE,
} from '../../../test/support/models/memory-model.ts';
import { ServiceError } from '../../base/errors.ts';
import { createMemoryStore, type MemoryStore, type WriteOutcome } from '../api.ts';

function row(host: string, time: number, value: number, version = 1): ModelRow {
  return {
    series: seriesNamed(host),
    time: BigInt(time),
    version: BigInt(version),
    cells: new Map([[0, value]]),
  };
}

class Bench {
  readonly log = new HandLog();
  readonly store: MemoryStore = createMemoryStore({ memoryLimitBytes: 2 ** 30 });

  constructor() {
    this.store.openGeneration(TILE, TABLE, SHARD);
    void this.store.own(SHARD, this.log);
  }

  write(...rows: readonly ModelRow[]): Promise<WriteOutcome> {
    return this.store.write(TILE, batchOf(this.store, rows), columnTypes);
  }

  values(): string[] {
    const snapshot = this.store.snapshot(TILE, ALL_TIME);
    const rows = readRows(this.store.slabs, snapshot.descriptor);
    snapshot.release();
    return rows.map(({ series, time, version, cells }) => {
      const host = series.dimensions.find(({ id }) => id === 0)!.value;
      return `${host}@${time}=${cells.get(0)} v${version}`;
    });
  }
}

describe('a write', () => {
  it('becomes visible atomically once it is in the WAL, and not before', async () => {
    const bench = new Bench();
    const written = bench.write(row('a', 1, 10), row('b', 1, 20), row('a', 2, 11));
    await nextTurn();
    expect(bench.values()).toEqual([]);
    await bench.log.settleAll();
    expect(await written).toEqual({ accepted: 3, repeated: [], rejected: [] });
    expect(bench.values()).toEqual(['a@1=10 v1', 'a@2=11 v1', 'b@1=20 v1']);
  });

  it('does not wait if its rows are newer than those in flight for the series', async () => {
    const bench = new Bench();
    const writes = [bench.write(row('a', 1, 10)), bench.write(row('a', 2, 20), row('a', 2, 20))];
    await nextTurn();
    expect(bench.log.pending).toBe(2);
    await bench.log.settleAll();
    expect((await Promise.all(writes)).map(({ repeated }) => repeated)).toEqual([[], [1]]);
  });

  it('does not wait for rows in flight with other times, in any order', async () => {
    const bench = new Bench();
    const writes = [5, 3, 4, 1].map((time) => bench.write(row('a', time, time), row('b', time, 0)));
    await nextTurn();
    expect(bench.log.pending).toBe(4);
    await bench.log.settleAll();
    for (const { accepted, repeated } of await Promise.all(writes)) {
      expect([accepted, repeated]).toEqual([2, []]);
    }
    const again = await bench.write(row('a', 3, 3), row('a', 4, 9));
    expect(again).toMatchObject({ repeated: [0], rejected: [{ row: 1, reason: 'same-version' }] });
    const ofA = bench.values().filter((value) => value.startsWith('a'));
    expect(ofA).toEqual(['a@1=1 v1', 'a@3=3 v1', 'a@4=4 v1', 'a@5=5 v1']);
  });

  it('waits if it may conflict with a row in flight, and is then checked against it', async () => {
    const bench = new Bench();
    const first = bench.write(row('a', 1, 10));
    const repeat = bench.write(row('a', 1, 10));
    const conflict = bench.write(row('a', 1, 99));
    const upsert = bench.write(row('a', 1, 99, 2));
    await nextTurn();
    expect(bench.log.pending).toBe(1);
    await bench.log.settleAll();

    expect(await first).toMatchObject({ accepted: 1, repeated: [] });
    expect(await repeat).toMatchObject({ accepted: 1, repeated: [0] });
    expect(await conflict).toEqual({
      accepted: 0,
      repeated: [],
      rejected: [
        { row: 0, recordIndex: 0, reason: 'same-version', version: 1n, existingVersion: 1n },
      ],
    });
    expect(await upsert).toMatchObject({ accepted: 1, rejected: [] });
    expect(bench.values()).toEqual(['a@1=99 v2']);
    expect(bench.log.entries.length).toBe(2);
  });

  it('is not overtaken by later writes to a series it waits for', async () => {
    const bench = new Bench();
    const first = bench.write(row('a', 5, 1));
    const late = bench.write(row('a', 5, 2, 2), row('b', 1, 1));
    const newer = bench.write(row('b', 1, 2));
    const other = bench.write(row('c', 1, 1));
    await nextTurn();
    // `newer` could be written now, but shares series b with `late`, which waits.
    expect(bench.log.pending).toBe(2);
    await bench.log.settleAll();
    await Promise.all([first, late, other]);
    expect((await newer).rejected).toMatchObject([{ reason: 'same-version' }]);
    expect(bench.values()).toEqual(['a@5=2 v2', 'b@1=1 v1', 'c@1=1 v1']);
  });

  it('applies duplicates within one request one after another', async () => {
    const bench = new Bench();
    const written = bench.write(
      row('a', 9, 1),
      row('a', 5, 1),
      row('a', 5, 1),
      row('a', 5, 2),
      row('a', 5, 2, 3),
      row('a', 5, 7, 2),
    );
    await bench.log.settleAll();
    const { accepted, repeated, rejected } = await written;
    expect({ accepted, repeated }).toEqual({ accepted: 4, repeated: [2] });
    expect(rejected.map(({ recordIndex, reason }) => [recordIndex, reason])).toEqual([
      [3, 'same-version'],
      [5, 'lower-version'],
    ]);
    expect(bench.values()).toEqual(['a@5=2 v3', 'a@9=1 v1']);
  });

  it('appends nothing to the WAL if it has no row to store', async () => {
    const bench = new Bench();
    const first = bench.write(row('a', 1, 1));
    await bench.log.settleAll();
    await first;
    expect(await bench.write(row('a', 1, 1))).toMatchObject({ accepted: 1, repeated: [0] });
    expect(bench.log.entries.length).toBe(1);
  });
});

describe('a failing WAL', () => {
  it('rejects rows in flight, queued rows and later rows, and makes none of them visible', async () => {
    const bench = new Bench();
    const inFlight = bench.write(row('a', 1, 1));
    const waiting = bench.write(row('a', 1, 2));
    const failed = expect(inFlight).rejects.toThrow('disk');
    const refused = expect(waiting).rejects.toThrow('disk');
    await bench.log.failAll(new Error('disk'));
    await failed;
    await refused;
    await expect(bench.write(row('z', 1, 1))).rejects.toThrow('disk');
    expect(bench.values()).toEqual([]);
  });

  it('loses only a throttled write, and the next write defines its series again', async () => {
    const bench = new Bench();
    bench.log.refusal = new ServiceError('ThrottlingException', 'queue');
    await expect(bench.write(row('a', 1, 1))).rejects.toThrow('queue');
    bench.log.refusal = undefined;
    const again = bench.write(row('a', 1, 2));
    await bench.log.settleAll();
    expect(await again).toMatchObject({ accepted: 1, rejected: [] });

    const restarted = createMemoryStore({ memoryLimitBytes: 2 ** 30 });
    restarted.openGeneration(TILE, TABLE, SHARD);
    expect(await restarted.own(SHARD, bench.log)).toMatchObject({ rows: 1 });
  });
});
