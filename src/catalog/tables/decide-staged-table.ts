/**
 * Validates the steps that create a table with a full definition. The table is first *staged*,
 * which means that it is hidden, and is *published* when it is ready:
 *
 *   table-staged ───────────► schema-extended … ─► objects-added … ─► table-published
 *   hidden, with empty tiles  measure names        one per object     it gets its name
 *
 * A restore from a backup takes all four steps, and CREATE TABLE only the first and the last. A
 * staged table is stored as soft-deleted. No query sees it before it is complete, and it is removed
 * like any deleted table if it is never published.
 */
import type { TableId } from '../../base/brand.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { RESTORE_DEFINITION_BYTES_MAX, RESTORE_MS_MAX } from '../../base/limits/backup.ts';
import { STORED_TYPES } from '../../base/types.ts';
import type { StageTable } from '../catalog.ts';
import type { AccountState } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { changedAccount } from '../fold-account.ts';
import { hasValidTraits } from '../kinds/table-traits.ts';
import { missingDatabase } from '../missing.ts';
import type { TableDefinition, TableStaged } from '../operations.ts';
import { utf8Length } from './column-names.ts';
import { decideCreateTable, takenError } from './decide-table.ts';
import type { TableEntry } from './entries.ts';
import { SCALAR_TYPES } from './schema-columns.ts';

export function decideStageTable(
  state: AccountState,
  { definition, ...request }: StageTable,
  nowMs: number,
): Decision {
  const created = decideCreateTable(state, request, nowMs);
  if (created instanceof Error || created?.kind !== 'table-created') return created;
  if (!isDefinition(definition)) return validation('The definition of the table is malformed.');
  const { createdMs, updatedMs, comment, schema, cuts, isNew } = definition;
  const operation: TableStaged = {
    ...created,
    kind: 'table-staged',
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
  if (utf8Length(JSON.stringify(operation)) > RESTORE_DEFINITION_BYTES_MAX) {
    return validation(
      `The columns and tiles of the table take more than ${RESTORE_DEFINITION_BYTES_MAX} bytes ` +
        'to describe. Restore the backup into a new data directory instead.',
    );
  }
  try {
    changedAccount(state, operation);
    return operation;
  } catch {
    return validation('The tiles of the table do not cover it exactly.');
  }
}

/** Publishing a table a second time does nothing, so that the request can be retried. */
export function decidePublishTable(state: AccountState, id: TableId): Decision {
  const completed = state.tables.get(id);
  if (completed?.account === state.account && completed.droppedMs === undefined) return undefined;
  const table = stagedTable(state, id);
  if (table instanceof ServiceError) return table;
  const database = state.databases.get(table.database);
  if (database === undefined) return missingDatabase(table.database);
  return takenError(state, database, table.name) ?? { kind: 'table-published', id };
}

export function stagedTable(state: AccountState, id: TableId): TableEntry | ServiceError {
  const table = state.tables.get(id);
  if (table?.isStaged && table.account === state.account) return table;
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

function isDefinition(value: unknown): value is TableDefinition {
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
    hasValidTraits(rest) &&
    pairsOf(indexInto(attributes), indexInto(attributes))(rest.positions ?? []) &&
    pairsOf(indexInto(dimensions), isString)(seriesKeys) &&
    pairsOf(isString, indexInto(dimensions))(formerDimensions) &&
    pairsOf(isString, indexInto(attributes))(formerAttributes) &&
    listOf(oneOf(SCALAR_TYPES))(unusedScalarTypes)
  );
}
