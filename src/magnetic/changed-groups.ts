/**
 * Rewrites only the row groups of an object that contain changed rows, and copies the others byte
 * for byte:
 *
 *     the object    │ group 1 │ group 2 │ group 3 │ footer │
 *                        │         └► as a file of its own ─► engine ─┐
 *                        ▼                                            ▼
 *     the new one   │ group 1 │ what is left of group 2 │ group 3 │ footer of both │
 *
 * A mutation of a few series therefore costs little more than writing their row groups. The order
 * of row groups and rows is preserved.
 */
import type { ColumnChunk, FileMetaData } from 'hyparquet';
import { assertDefined } from '../base/assert.ts';
import { type Engine, readRows } from '../engine/api.ts';
import { createWhole, type Disk, type DiskFile, removeIfThere } from '../host/disk.ts';
import type { NamedColumn, ObjectLayout } from './object-layout.ts';
import { type Footer, footerBytes, footerOf, movedBy } from './parquet-footer.ts';
import { type NamedRows, objectsRelation } from './read-objects.ts';
import { plainLiteral } from './sql-text.ts';
import { copyRows, type SortKey } from './write-object.ts';

export interface ChangedObject {
  readonly path: string;
  /** All columns that the object may have. */
  readonly layout: ObjectLayout;
  readonly named: NamedRows;
  readonly sortFirst: SortKey | undefined;
  /** Path of the new file. It is also the prefix of the temporary files. */
  readonly staged: string;
}

export interface ChangedFile {
  readonly rows: number;
  /** The columns of both files. */
  readonly layout: ObjectLayout;
}

type Group = FileMetaData['row_groups'][0];

/** A row group, and the file that has it. */
interface Piece {
  readonly path: string;
  readonly group: Group;
}

/** Resolves with undefined if the whole object should be rewritten instead. */
export async function writeChangedGroups(
  engine: Engine,
  disk: Disk,
  change: ChangedObject,
): Promise<ChangedFile | undefined> {
  const { path, named, staged } = change;
  const footer = await footerOf(disk, path);
  const layout = storedLayout(footer, change);
  const { row_groups: groups } = footer;
  if (layout === undefined || groups.length < 2) return undefined;
  const hits = await hitsIn(engine, named.path, groups);
  if (hits.every((rows) => rows > 0)) return undefined;
  const pieces: Piece[] = [];
  const tempFiles: string[] = [];
  let from = 0;
  try {
    for (const [at, group] of groups.entries()) {
      const rows = Number(group.num_rows);
      if (hits[at] === 0) pieces.push({ path, group });
      else if (named.wanted === 'all' || assertDefined(hits[at], 'hits') < rows) {
        const tempFile = `${staged}.${at}`;
        tempFiles.push(tempFile);
        const file = { path, footer, group, rows, from };
        const written = await writeGroup(engine, disk, { ...change, layout }, file, tempFile);
        if (written === undefined) return undefined;
        pieces.push(...written.map((own) => ({ path: tempFile, group: own })));
      }
      from += rows;
    }
    await join(disk, staged, footer, pieces);
  } finally {
    for (const tempFile of tempFiles) await removeIfThere(disk, tempFile);
  }
  const rows = pieces.reduce((sum, { group }) => sum + Number(group.num_rows), 0);
  return { rows, layout };
}

/** Returns the columns as the file has them; undefined if it lacks one that the change needs. */
function storedLayout(
  { schema }: FileMetaData,
  { layout, named: { changed = [] } }: ChangedObject,
): ObjectLayout | undefined {
  const columns = schema.slice(1).map((element): NamedColumn | undefined => {
    const column = layout.find(({ fieldId }) => fieldId === element.field_id);
    return column && { ...column, nameInFile: element.name };
  });
  const stored = columns.filter((column) => column !== undefined);
  const has = (id: number) =>
    stored.some(({ holds }) => holds.kind === 'measure' && holds.columnId === id);
  return stored.length === columns.length && changed.every(has) ? stored : undefined;
}

/** Resolves with the number of selected rows in each row group. */
async function hitsIn(
  engine: Engine,
  named: string,
  groups: readonly Group[],
): Promise<readonly number[]> {
  let from = 0;
  const counts = groups.map(({ num_rows: rows }) => {
    const until = from + Number(rows);
    const count = `count(*) FILTER (position >= ${from} AND position < ${until})`;
    from = until;
    return count;
  });
  const source = `read_parquet(${plainLiteral(named)})`;
  const [row = []] = await readRows(engine, `SELECT ${counts.join(', ')} FROM ${source}`);
  return row.map(Number);
}

interface GroupOfFile extends Piece {
  readonly footer: Footer;
  readonly rows: number;
  /** The position of its first row in the object. */
  readonly from: number;
}

/**
 * Rewrites one row group with the engine. The group is first extracted to its own file, so that the
 * engine reads no other. Resolves with undefined if the resulting schema differs.
 */
async function writeGroup(
  engine: Engine,
  disk: Disk,
  { layout, named, sortFirst }: Pick<ChangedObject, 'layout' | 'named' | 'sortFirst'>,
  { path, footer, group, rows, from }: GroupOfFile,
  tempFile: string,
): Promise<readonly Group[] | undefined> {
  const [own, ownNames] = [`${tempFile}.own`, `${tempFile}.named`];
  try {
    await join(disk, own, footer, [{ path, group }]);
    await readRows(
      engine,
      `COPY (SELECT * REPLACE (position - ${from} AS position)
       FROM read_parquet(${plainLiteral(named.path)})
       WHERE position >= ${from} AND position < ${from + rows})
       TO ${plainLiteral(ownNames)} (FORMAT parquet)`,
    );
    const relation = assertDefined(
      objectsRelation({
        objects: [{ path: own, rows }],
        columns: layout.map(({ holds }) => holds),
        named: { ...named, path: ownNames },
      }),
      'a relation',
    );
    await copyRows(engine, { layout, relation, path: tempFile, sortFirst });
    const written = await footerOf(disk, tempFile);
    const isAlike = JSON.stringify(written.schema) === JSON.stringify(footer.schema);
    return isAlike ? written.row_groups : undefined;
  } finally {
    for (const file of [own, ownNames]) await removeIfThere(disk, file);
  }
}

/** Writes a file of these row groups. */
async function join(
  disk: Disk,
  path: string,
  footer: FileMetaData,
  pieces: readonly Piece[],
): Promise<void> {
  const opened = new Map<string, DiskFile>();
  const bytesOf = async (piece: Piece, from: number, length: number): Promise<Uint8Array> => {
    const file = opened.get(piece.path) ?? (await disk.open(piece.path, 'read'));
    opened.set(piece.path, file);
    const bytes = new Uint8Array(length);
    return bytes.subarray(0, await file.read(bytes, from));
  };
  try {
    await createWhole(disk, path, async (target) => {
      let at = MAGIC.length;
      const add = async (bytes: Uint8Array): Promise<void> => {
        await target.write([bytes], at);
        at += bytes.length;
      };
      await target.write([MAGIC], 0);
      const groups: Group[] = [];
      for (const piece of pieces) {
        const { from, until } = extentOf(piece.group);
        const shift = BigInt(at - from);
        await add(await bytesOf(piece, from, until - from));
        const columns = piece.group.columns.map((column) => movedBy(shift, column));
        groups.push({ ...piece.group, columns });
      }
      // Bloom filters follow all row groups.
      for (const [index, piece] of pieces.entries()) {
        const columns: ColumnChunk[] = [];
        for (const [ordinal, column] of piece.group.columns.entries()) {
          const moved = assertDefined(groups[index]?.columns[ordinal], 'a column');
          const filter = filterOf(column);
          columns.push(withFilter(moved, filter && at));
          if (filter) await add(await bytesOf(piece, filter.from, filter.length));
        }
        groups[index] = { ...assertDefined(groups[index], 'a group'), columns };
      }
      const rows = groups.reduce((sum, { num_rows: own }) => sum + own, 0n);
      await target.write(footerBytes({ ...footer, num_rows: rows, row_groups: groups }), at);
    });
  } finally {
    for (const file of opened.values()) await file.close();
  }
}

const MAGIC = Buffer.from('PAR1');

/** Returns where the pages of a group begin and end in its file. */
function extentOf({ columns }: Group): { readonly from: number; readonly until: number } {
  const extents = columns.map(({ meta_data: column }) => {
    const about = assertDefined(column, 'a column of the group');
    const from = Number(about.dictionary_page_offset ?? about.data_page_offset);
    return { from, until: from + Number(about.total_compressed_size) };
  });
  return {
    from: Math.min(...extents.map(({ from }) => from)),
    until: Math.max(...extents.map(({ until }) => until)),
  };
}

/** Returns undefined if the column has no Bloom filter, or its length is unknown. */
function filterOf({ meta_data: column }: ColumnChunk) {
  const { bloom_filter_offset: from, bloom_filter_length: length } = column ?? {};
  if (from === undefined || length === undefined) return undefined;
  return { from: Number(from), length: Number(length) };
}

function withFilter(column: ColumnChunk, at: number | undefined): ColumnChunk {
  if (column.meta_data === undefined) return column;
  const { bloom_filter_offset: _, bloom_filter_length: length, ...about } = column.meta_data;
  const filter = at !== undefined &&
    length !== undefined && { bloom_filter_offset: BigInt(at), bloom_filter_length: length };
  return { ...column, meta_data: { ...about, ...filter } };
}
