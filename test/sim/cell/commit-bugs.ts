/**
 * Injected bugs that each disable one safeguard of the commit protocol (docs/decisions, 0026) or of
 * the garbage collector.
 */

import {
  batchOf,
  operationsIn,
  storedObjects,
  type TableEntry,
  type TableOperation,
} from '../../../src/catalog/api.ts';
import type { Mutation } from '../../../src/mutations/api.ts';
import type { Member } from '../../../src/server/member.ts';
import { editMutations } from './edit-mutations.ts';
import type { InjectedBug, StartedMember } from './injected-bugs.ts';

export const COMMIT_BUGS = {
  'unknown-outcome-abandoned': {
    description: 'a commit that times out is taken for failed, which releases the hold on its tile',
    afterStart({ member }) {
      const { catalog } = member.stores;
      const commit = catalog.commit.bind(catalog);
      catalog.commit = (decide) => commit(decide, { leavesUnknown: true });
    },
  },
  'unfenced-garbage-collection': {
    description: 'a starting member deletes unreferenced objects without fencing running commits',
    afterStart: (started) => void deleteUnreferenced(started).catch(() => {}),
  },
  'stale-schema-rewrite': {
    description: 'UPDATE rewrites objects with the schema from planning time',
    afterStart: rewriteWithPlannedSchema,
  },
  'seal-without-tile-version': {
    description: 'a seal commits although objects were added to its tile in the meantime',
    afterStart({ member }) {
      editRecords(member, (record) => {
        if (record.kind !== 'tile-sealed' || record.read === undefined) return record;
        // The only check that is left is that the replaced objects still exist.
        const objects = member.stores.catalog.state.tiles.tile(record.tile)?.objects ?? [];
        const exists = (removed: string) => objects.some(({ key }) => key === removed);
        if (!record.removed.every(exists)) return record;
        return { ...record, read: { ...record.read, tiles: [] } };
      });
    },
  },
  'late-hold': {
    description: 'a write lists the objects of all its tiles, but holds each only in its turn',
    afterStart: holdObjectsLate,
  },
  'erasure-skips-objects': {
    description: 'an erasure is logged as complete without deleting the replaced objects',
    afterStart({ member }) {
      member.stores.magnetic.beginErasure = async () => async () => true;
    },
  },
} as const satisfies Record<string, InjectedBug>;

/** Conflict checks are the only readers that wait with a snapshot that is not from reading(). */
function holdObjectsLate({ member }: StartedMember): void {
  const { magnetic } = member.stores;
  const snapshot = magnetic.snapshot.bind(magnetic);
  magnetic.reading = magnetic.reading.bind({ snapshot });
  magnetic.snapshot = (catalog) => ({
    ...snapshot(catalog),
    hold(objects) {
      const late = snapshot(catalog);
      const held = late.hold(objects);
      late.release();
      return held;
    },
  });
}

function editRecords(
  { stores: { catalog } }: Member,
  edit: (record: TableOperation) => TableOperation,
): void {
  const commit = catalog.commit.bind(catalog);
  catalog.commit = (decide, options) =>
    commit((state) => {
      const record = decide(state);
      return record && batchOf(operationsIn(record).map(edit));
    }, options);
}

async function deleteUnreferenced({ member, storage }: StartedMember): Promise<void> {
  const { catalog } = member.stores;
  const { objects } = storage;
  const unreferenced = new Set<string>();
  for await (const key of objects.list('tiles/')) unreferenced.add(key);
  await catalog.catchUp();
  for (const { key } of storedObjects(catalog.state)) unreferenced.delete(key);
  // Objects that a record has removed are spared, as the backup would miss those first.
  const log = await storage.openMetadataLog();
  let records = '';
  for await (const { payload } of log.read(log.first)) records += Buffer.from(payload).toString();
  const uploads = [...unreferenced].filter((key) => !records.includes(key));
  await Promise.all(uploads.map((key) => objects.delete(key)));
}

function rewriteWithPlannedSchema({ member }: StartedMember): void {
  const { tileScheduler } = member.writing;
  /** The tables as the running UPDATE statements have planned with them. */
  const planned = new Set<{ readonly table: TableEntry }>();
  const remember = (mutation: Mutation) => {
    if (mutation.kind === 'update') planned.add(mutation);
    return mutation;
  };
  editMutations(member, remember, (mutation) => planned.delete(mutation));
  void tileScheduler.between(async (work) => {
    const rewrite = work.objects.rewrite.bind(work.objects);
    work.objects.rewrite = (source, object, named) => {
      const stale = [...planned].findLast(({ table }) => table.id === source.table.id)?.table;
      if (stale === undefined || named.named.selection !== 'all')
        return rewrite(source, object, named);
      // The newer dimensions are hidden from the assertion that would catch this bug.
      const dimensions = object.dimensions.filter((id) => id < stale.schema.dimensions.length);
      return rewrite({ ...source, table: stale }, { ...object, dimensions }, named);
    };
  });
  editRecords(member, (record) => {
    if (record.kind !== 'mutation-committed' || record.read === undefined) return record;
    const anySchema = [Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER] as const;
    return { ...record, read: { ...record.read, schema: anySchema } };
  });
}
