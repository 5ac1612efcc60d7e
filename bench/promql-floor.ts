/**
 * `npm run bench -- promql-floor --keep DIRECTORY`
 *
 * Measures the least time in which a PromQL query could get its samples from sealed objects. A bare
 * loop on one thread decompresses and decodes the times and values of the selected series, and adds
 * up the values. The rows of those series are located beforehand, and the files are in memory.
 *
 * DIRECTORY must hold the data that `promql --series 100000` and `metrics-history --samples 20000000`
 * leave behind when they are given the same `--keep`.
 */
import { join } from 'node:path';
import {
  type Decompress,
  decodeChunk,
  ROW_BYTES,
  type RowRange,
  readPageHeader,
  zstdDecoder,
} from '../src/codecs/parquet/api.ts';
import { ObjectReader, type ObjectSeries, readSeries } from '../src/magnetic/api.ts';
import { textFlag } from './lib/flags.ts';
import { describeMachine, median } from './lib/machine.ts';
import { objectFiles } from './lib/object-reader.ts';

const RUNS = 9;
const DIMENSION_FIELD_FIRST = 1000;
const VALUE_FIELD = 100_000;
const COLUMNS = [{ kind: 'time' }, { kind: 'measure', columnId: 0, type: 'double' }] as const;

interface Case {
  readonly name: string;
  readonly data: string;
  selects(series: ObjectSeries): boolean;
}

const isMetric = ({ measureName }: ObjectSeries) => measureName.startsWith('node_resource_3_');
const CASES: readonly Case[] = [
  {
    name: 'one metric of one machine',
    data: 'promql-100000-60',
    selects: (series) =>
      isMetric(series) && series.dimensions.some(({ value }) => value.startsWith('node-7.')),
  },
  { name: 'one metric of all machines', data: 'promql-100000-60', selects: isMetric },
  { name: 'a long range', data: 'metrics-history-83', selects: () => true },
];

/** Consecutive rows of one column in one row group, and the stored pages of that column. */
interface Read {
  readonly pages: ReturnType<ObjectReader['pagesOf']>;
  readonly rows: number;
  readonly needed: RowRange;
}

const root = textFlag('keep');
if (root === undefined) throw new Error('--keep must name the directory with the data');
const decompress = await zstdDecoder();

console.log(`machine   ${describeMachine()}\n`);
console.log('| | values needed | values in their pages | bytes needed | bytes decompressed | ms |');
console.log('| --- | ---: | ---: | ---: | ---: | ---: |');
for (const each of CASES) {
  const [paths = []] = objectFiles(join(root, each.data, 'tessera'));
  const reads: Read[] = [];
  for (const path of paths)
    reads.push(...(await ObjectReader.with(path, (file) => readsOf(file, each))));
  const total = { needed: 0, values: 0, bytes: 0, neededBytes: 0 };
  for (const read of reads) {
    const { values, bytes } = touchedPages(read);
    const needed = read.needed.until - read.needed.from;
    total.needed += needed;
    total.values += values;
    total.bytes += bytes;
    total.neededBytes += (read.pages.uncompressedBytes * needed) / read.rows;
  }
  if (total.needed === 0) throw new Error(`${each.name}: no series matches`);
  const counts = [total.needed, total.values, total.neededBytes, total.bytes];
  const texts = counts.map((count) => Math.round(count).toLocaleString('en-US'));
  const ms = median(Array.from({ length: RUNS }, () => timeLoop(reads, decompress)));
  console.log(`| ${each.name} | ${texts.join(' | ')} | ${ms.toPrecision(3)} |`);
}

/** Returns what must be read from one object for the selected series. */
async function readsOf(file: ObjectReader, { selects }: Case): Promise<readonly Read[]> {
  const fields = [...file.groups[0]!.columns.keys()];
  const dimensions = fields
    .filter((field) => field >= DIMENSION_FIELD_FIRST && field < VALUE_FIELD)
    .map((field) => field - DIMENSION_FIELD_FIRST);
  const ranges: { from: number; until: number }[] = [];
  let row = 0;
  for (const series of await readSeries(file, dimensions)) {
    const last = ranges.at(-1);
    if (selects(series) && last?.until === row) last.until += series.rows;
    else if (selects(series)) ranges.push({ from: row, until: row + series.rows });
    row += series.rows;
  }
  return file.groups.flatMap((group) => {
    const inGroup = ranges.filter(({ from, until }) => from < group.until && until > group.from);
    if (inGroup.length === 0) return [];
    const columns = COLUMNS.map((column) => file.pagesOf(group, column));
    return inGroup.flatMap(({ from, until }) => {
      const needed = {
        from: Math.max(from, group.from) - group.from,
        until: Math.min(until, group.until) - group.from,
      };
      return columns.map((pages) => ({ pages, rows: group.until - group.from, needed }));
    });
  });
}

/** Counts the values and the uncompressed bytes of the pages that a read cannot skip. */
function touchedPages({ pages, needed }: Read) {
  const touched = { values: 0, bytes: 0 };
  for (let at = 0, row = 0; row < needed.until;) {
    const header = readPageHeader(pages.bytes, at);
    at = header.end + header.compressedLength;
    if (header.kind === 'data') row += header.values;
    if (header.kind === 'data' && row <= needed.from) continue;
    if (header.kind === 'data') touched.values += header.values;
    touched.bytes += header.length;
  }
  return touched;
}

function timeLoop(reads: readonly Read[], decompressPage: Decompress): number {
  const rowsMax = reads.reduce((most, { rows }) => Math.max(most, rows), 0);
  const memory = new ArrayBuffer(rowsMax * ROW_BYTES);
  const startMs = performance.now();
  let sum = 0;
  for (const { pages, rows, needed } of reads) {
    const chunk = decodeChunk(pages, { bytes: pages.bytes, rows, memory, needed }, decompressPage);
    if (chunk.kind !== 'double') continue;
    for (let row = needed.from; row < needed.until; row++) sum += chunk.doubles[row]!;
  }
  if (!(sum > 0)) throw new Error('the loop has read no samples');
  return performance.now() - startMs;
}
