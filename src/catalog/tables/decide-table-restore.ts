/**
 * Validates the steps that restore a table from a backup into a running server:
 *
 *   table-restore-started ─► schema-extended … ─► rows-changed … ─► table-restored
 *   hidden, with empty tiles   measure names      one per object     it gets its name
 *
 * Until the last step, the table is stored as soft-deleted. No query sees it partially restored,
 * and it is removed like any deleted table if the client never finishes.
 */
import type { TableId } from '../../base/brand.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { RESTORE_DEFINITION_BYTES_MAX, RESTORE_MS_MAX } from '../../base/limits/backup.ts';
import { STORED_TYPES } from '../../base/types.ts';
import type { StartTableRestore } from '../catalog.ts';
import type { AccountState } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { changedAccount } from '../fold-account.ts';
import { areTraits } from '../kinds/table-traits.ts';
import type { RestoredDefinition, TableRestoreStarted } from '../log/records.ts';
import { missingDatabase } from '../missing.ts';
import { utf8Length } from './column-names.ts';
import { decideCreateTable, takenError } from './decide-table.ts';
import type { TableEntry } from './entries.ts';
import { SCALAR_TYPES } from './schema-columns.ts';

export function decideStartRestore(
  state: AccountState,
  { definition, ...request }: StartTableRestore,
  nowMs: number,
): Decision {
  const created = decideCreateTable(state, request, nowMs);
  if (created instanceof Error || created?.kind !== 'table-created') return created;
  if (!isDefinition(definition)) return validation('The definition of the table is malformed.');
  const { createdMs, updatedMs, comment, schema, cuts, isNew } = definition;
  const record: TableRestoreStarted = {
    ...created,
    kind: 'table-restore-started',
    definition: {
      createdMs,
      updatedMs,
      comment,
      schema: { ...schema, measures: [] },
      cuts,
      ...(isNew === true && { isNew }),
    },
    expiresMs: nowMs + RESTORE_MS_MAX,
  };
  if (utf8Length(JSON.stringify(record)) > RESTORE_DEFINITION_BYTES_MAX) {
    return validation(
      `The columns and tiles of the table take more than ${RESTORE_DEFINITION_BYTES_MAX} bytes ` +
        'to describe. Restore the backup into a new data directory instead.',
    );
  }
  try {
    changedAccount(state, record);
    return record;
  } catch {
    return validation('The tiles of the table do not cover it exactly.');
  }
}

/** Completing a restore a second time does nothing, so that the request can be retried. */
export function decideCompleteRestore(state: AccountState, id: TableId): Decision {
  const completed = state.tables.get(id);
  if (completed?.account === state.account && completed.droppedMs === undefined) return undefined;
  const table = tableInRestore(state, id);
  if (table instanceof ServiceError) return table;
  const database = state.databases.get(table.database);
  if (database === undefined) return missingDatabase(table.database);
  return takenError(state, database, table.name) ?? { v: 1, kind: 'table-restored', id };
}

export function tableInRestore(state: AccountState, id: TableId): TableEntry | ServiceError {
  const table = state.tables.get(id);
  if (table?.isRestoring && table.account === state.account) return table;
  return new ServiceError('ResourceNotFoundException', `The table restore ${id} does not exist.`);
}

type Check = (value: unknown) => boolean;

const isString: Check = (value) => typeof value === 'string';
const isTime: Check = (value) => typeof value === 'number' && value >= 0 && value < 2 ** 43;

function listOf(check: Check): Check {
  return (value) => Array.isArray(value) && value.every(check);
}

function pairsOf(first: Check, second: Check): Check {
  return listOf((pair) => Array.isArray(pair) && first(pair[0]) && second(pair[1]));
}

function oneOf(allowed: readonly unknown[]): Check {
  return (value) => allowed.includes(value);
}

function indexInto(list: unknown): Check {
  return (value) => Number.isInteger(value) && Array.isArray(list) && Number(value) in list;
}

function isDefinition(value: unknown): value is RestoredDefinition {
  const { createdMs, updatedMs, comment = '', schema, cuts } = Object(value);
  const { dimensions, attributes, comments = [], seriesKeys = [], ...rest } = Object(schema);
  const { formerDimensions = [], formerAttributes = [], unusedScalarTypes = [] } = rest;
  const isUnique = (names: readonly unknown[]) => new Set(names).size === names.length;
  return (
    [createdMs, updatedMs].every(isTime) &&
    isString(comment) &&
    listOf((cut) => cut === null || /^[st]-?\d{1,20}$/.test(String(cut)))(cuts) &&
    listOf(isString)(dimensions) &&
    pairsOf(isString, oneOf(STORED_TYPES))(attributes) &&
    isUnique([...dimensions, ...attributes.map(([name]: readonly string[]) => name)]) &&
    pairsOf(isString, isString)(comments) &&
    listOf(isString)(rest.declared ?? []) &&
    areTraits(rest.traits) &&
    pairsOf(indexInto(attributes), indexInto(attributes))(rest.positions ?? []) &&
    pairsOf(indexInto(dimensions), isString)(seriesKeys) &&
    pairsOf(isString, indexInto(dimensions))(formerDimensions) &&
    pairsOf(isString, indexInto(attributes))(formerAttributes) &&
    listOf(oneOf(SCALAR_TYPES))(unusedScalarTypes)
  );
}
