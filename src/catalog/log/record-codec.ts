/** Converts operations to the records that store them, and the records of all releases back. */
import { assertNever } from '../../base/assert.ts';
import { COMMIT_RECORD_BYTES_MAX } from '../../base/limits/substrate.ts';
import type {
  AccountOperation,
  MutationEffect,
  OfAccount,
  Operation,
  SingleOperation,
} from '../operations.ts';
import { type AccountKey, OWN_ACCOUNT } from '../tables/entries.ts';
import { TRANSACTION_FORMAT } from './format-mark.ts';
import { recordVersionOf } from './record-versions.ts';
import type {
  AccountRecord,
  CatalogRecord,
  RowsChangedRecord,
  RowsOperation,
  SingleRecord,
} from './records.ts';
import { lockFromJson, lockToJson } from './transactions-json.ts';

export function encodeOperation(operation: Operation): CatalogRecord {
  if (operation.kind === 'batch')
    return { v: 1, kind: 'transaction', records: operation.operations.map(encodeSingle) };
  if (operation.kind === 'format-marked' && operation.format === TRANSACTION_FORMAT)
    return { v: 1, kind: 'transaction', records: [] };
  return encodeSingle(operation);
}

export function decodeOperation(record: CatalogRecord): Operation {
  if (record.kind !== 'transaction') return decodeSingle(record);
  if (record.records.length === 0) return { kind: 'format-marked', format: TRANSACTION_FORMAT };
  return { kind: 'batch', operations: record.records.map(decodeSingle) };
}

/** Whether the operation fits one record. The limit leaves room for a read set that is added later. */
export function fitsRecord(operation: Operation): boolean {
  return Buffer.byteLength(JSON.stringify(encodeOperation(operation))) <= COMMIT_RECORD_BYTES_MAX;
}

function encodeSingle(operation: SingleOperation): SingleRecord {
  switch (operation.kind) {
    case 'tile-sealed': {
      const { finalizesBins, expired, ...rest } = operation;
      const times =
        expired === 'all-until-tile-end' ? { isExpiry: true as const } : expired && { expired };
      return { v: finalizesBins ? 2 : 1, ...rest, ...times };
    }
    case 'tiles-merged': {
      const { freezes, ...rest } = operation;
      return { v: freezes ? 2 : 1, ...rest };
    }
    case 'mutation-committed':
    case 'objects-added':
    case 'insert-opened':
    case 'table-locked':
    case 'transaction-ended':
    case 'refresh-started':
    case 'refresh-failed':
    case 'bins-reopened':
    case 'commits-fenced':
    case 'erasure-progressed': {
      const { atMs } = operation;
      return { v: 1, kind: 'rows-changed', rows: 0, atMs, tiles: [], ...rowsFieldsOf(operation) };
    }
    case 'format-marked':
      return { v: operation.format, kind: 'format-marked' };
    case 'generation-opened':
    case 'generation-frozen':
    case 'tile-cut':
    case 'tile-divided':
    case 'stripes-ended':
    case 'tiles-offloaded':
    case 'manifest-inlined':
    case 'manifest-dropped':
    case 'changes-staged':
    case 'imports-recorded':
    case 'account-moved':
    case 'account-placed':
    case 'account-received':
    case 'database-given':
    case 'schema-extended':
    case 'shards-fixed':
    case 'shards-added':
    case 'shard-owned':
      return { v: 1, ...operation };
    default: {
      const { account, ...rest } = operation;
      const record = encodeOfAccount(rest);
      return account === OWN_ACCOUNT
        ? record
        : { v: record.v, kind: 'of-account', account, record };
    }
  }
}

function decodeSingle(record: SingleRecord): SingleOperation {
  switch (record.kind) {
    case 'tile-sealed': {
      const { v, isExpiry, ...rest } = record;
      return {
        ...rest,
        ...(isExpiry && { expired: 'all-until-tile-end' }),
        ...(v === 2 && { finalizesBins: true }),
      };
    }
    case 'tiles-merged': {
      const { v, ...rest } = record;
      return v === 2 ? { ...rest, freezes: true } : rest;
    }
    case 'rows-changed':
      return decodeProgress(record) ?? decodeMutation(record);
    case 'format-marked':
      return { kind: 'format-marked', format: record.v };
    case 'generation-opened':
    case 'generation-frozen':
    case 'tile-cut':
    case 'tile-divided':
    case 'stripes-ended':
    case 'tiles-offloaded':
    case 'manifest-inlined':
    case 'manifest-dropped':
    case 'changes-staged':
    case 'imports-recorded':
    case 'account-moved':
    case 'account-placed':
    case 'account-received':
    case 'database-given':
    case 'schema-extended':
    case 'shards-fixed':
    case 'shards-added':
    case 'shard-owned': {
      const { v: _, ...operation } = record;
      return operation;
    }
    case 'of-account':
      return decodeOfAccount(record.record, record.account);
    default:
      return decodeOfAccount(record, OWN_ACCOUNT);
  }
}

function encodeOfAccount(operation: AccountOperation): AccountRecord {
  const v = recordVersionOf(operation);
  if (operation.kind === 'table-staged') return { v, ...operation, kind: 'table-restore-started' };
  if (operation.kind === 'table-published') return { v, ...operation, kind: 'table-restored' };
  return { v, ...operation };
}

function decodeOfAccount({ v: _, ...fields }: AccountRecord, account: AccountKey): OfAccount {
  if (fields.kind === 'table-restore-started') return { ...fields, kind: 'table-staged', account };
  if (fields.kind === 'table-restored') return { ...fields, kind: 'table-published', account };
  return { ...fields, account };
}

/** Returns the fields in which the operation differs from a `rows-changed` that does nothing. */
function rowsFieldsOf(operation: RowsOperation): Partial<RowsChangedRecord> {
  switch (operation.kind) {
    case 'mutation-committed': {
      const { kind: _, key, effect, ...rest } = operation;
      return {
        v: rest.staged === undefined ? 1 : 3,
        ...rest,
        ...(key !== undefined && { id: key }),
        ...(effect && fieldOf(effect)),
      };
    }
    case 'objects-added': {
      const { kind: _, ...rest } = operation;
      return rest;
    }
    case 'insert-opened':
      return { insertStep: { kind: 'open', insert: operation.insert } };
    case 'table-locked':
      return { insertStep: { kind: 'open', insert: lockToJson(operation.lock) } };
    case 'transaction-ended': {
      const { kind: _, id, committed, ...rest } = operation;
      return { insertStep: { kind: 'end', id, ...(committed && { committed }) }, ...rest };
    }
    case 'refresh-started':
      return { refreshStarted: operation.refresh };
    case 'refresh-failed':
      return { refreshFailed: operation.failure };
    case 'bins-reopened':
      return { v: 2, reopened: operation.reopened };
    case 'commits-fenced':
      return { fence: { table: operation.table, epoch: operation.epoch } };
    case 'erasure-progressed':
      return { erasure: operation.progress };
    default:
      return assertNever(operation, 'operation');
  }
}

function fieldOf(effect: MutationEffect): Partial<RowsChangedRecord> {
  switch (effect.kind) {
    case 'erasure':
      return { purged: effect.table };
    case 'measure-dropped':
      return { droppedMeasure: { table: effect.table, name: effect.name } };
    case 'type-changed':
      return { typeChange: effect.change };
    case 'import-undone':
      return { undoneImport: { table: effect.table, load: effect.load } };
    case 'view-refreshed':
      return { refreshCommitted: effect.refresh };
    default:
      return assertNever(effect, 'effect of a mutation');
  }
}

/** Returns undefined if the record is a change of objects. */
function decodeProgress(record: RowsChangedRecord): RowsOperation | undefined {
  const {
    atMs,
    insertStep: step,
    refreshStarted,
    refreshFailed,
    reopened,
    fence,
    erasure,
  } = record;
  if (refreshStarted) return { kind: 'refresh-started', refresh: refreshStarted, atMs };
  if (refreshFailed) return { kind: 'refresh-failed', failure: refreshFailed, atMs };
  if (reopened) return { kind: 'bins-reopened', reopened, atMs };
  if (fence) return { kind: 'commits-fenced', ...fence, atMs };
  if (erasure) return { kind: 'erasure-progressed', progress: erasure, atMs };
  if (step === undefined) return undefined;
  if (step.kind === 'open') {
    return step.insert.isPause
      ? { kind: 'table-locked', lock: lockFromJson(step.insert), atMs }
      : { kind: 'insert-opened', insert: step.insert, atMs };
  }
  const { read, changed } = record;
  return {
    ...step,
    kind: 'transaction-ended',
    atMs,
    ...(read && { read }),
    ...(changed && { changed }),
  };
}

function decodeMutation(record: RowsChangedRecord): RowsOperation {
  const {
    v: _,
    id,
    purged,
    droppedMeasure,
    typeChange,
    undoneImport,
    refreshCommitted,
    ...fields
  } = record;
  const effect = effectOf(record);
  const { rows, mutationId, changed, restoredRows, staged, tiles, atMs, read } = fields;
  // Restores and moves write the record without anything that describes a statement.
  if (rows === 0 && (id ?? effect ?? mutationId ?? changed ?? restoredRows ?? staged) === undefined)
    return { kind: 'objects-added', tiles, atMs, ...(read && { read }) };
  return {
    ...fields,
    kind: 'mutation-committed',
    ...(id !== undefined && { key: id }),
    ...(effect && { effect }),
  };
}

function effectOf(record: RowsChangedRecord): MutationEffect | undefined {
  const { purged, droppedMeasure, typeChange, undoneImport, refreshCommitted } = record;
  if (purged !== undefined) return { kind: 'erasure', table: purged };
  if (droppedMeasure) return { kind: 'measure-dropped', ...droppedMeasure };
  if (typeChange) return { kind: 'type-changed', change: typeChange };
  if (undoneImport) return { kind: 'import-undone', ...undoneImport };
  return refreshCommitted && { kind: 'view-refreshed', refresh: refreshCommitted };
}
