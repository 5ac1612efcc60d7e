/**
 * Commits schema additions to the metadata log, batching many requests into one record.
 *
 *     extend(a) ─┐                     ┌─ batch: validate a, b, c in order on the latest schema,
 *     extend(b) ─┼─► queued, by table ─┤         one record with all accepted additions
 *     extend(c) ─┘                     └─ every caller gets its own outcome
 *
 * Each table has one batch in flight at a time, and requests that arrive meanwhile form the next
 * one. A thousand writers that start together with new names therefore cost only a few durable
 * appends. A request whose names all exist never waits.
 *
 * Additions too large for one record are split. If a later piece is rejected, the earlier ones
 * remain, which is harmless: they are names without rows.
 */
import type { TableId } from '../../base/brand.ts';
import { SCHEMA_PIECE_CHARS_MAX } from '../../base/limits/catalog.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import type { Operation } from '../operations.ts';
import { checkAdditions, type ExtendOutcome, missingFrom } from './schema-additions.ts';
import type { SchemaAdditions } from './table-schema.ts';

export interface ExtenderPort {
  state(): CatalogState;
  change(decide: (state: CatalogState) => Decision<Operation>): Promise<CatalogState>;
}

interface PendingRequest {
  readonly additions: SchemaAdditions;
  readonly resolve: (outcome: ExtendOutcome) => void;
  readonly reject: (error: unknown) => void;
}

interface BatchDecision {
  readonly decision: Decision<Operation>;
  /** Outcomes for the waiting requests that fitted into the operation. */
  readonly outcomes: readonly ExtendOutcome[];
}

export class SchemaExtender {
  readonly #port: ExtenderPort;
  /** Queued requests by table. A table is in the map only while its queue is being drained. */
  readonly #waiting = new Map<TableId, PendingRequest[]>();

  constructor(port: ExtenderPort) {
    this.#port = port;
  }

  async extend(table: TableId, additions: SchemaAdditions): Promise<ExtendOutcome> {
    const immediate = outcomeWithoutChange(this.#port.state(), table, additions);
    if (immediate !== undefined) return immediate;
    let outcome: ExtendOutcome = { kind: 'table-gone' };
    for (const piece of piecesOf(additions)) {
      outcome = await this.#enqueue(table, piece);
      if (outcome.kind !== 'extended') break;
    }
    return outcome;
  }

  #enqueue(table: TableId, additions: SchemaAdditions): Promise<ExtendOutcome> {
    return new Promise((resolve, reject) => {
      const waiting: PendingRequest = { additions, resolve, reject };
      const queue = this.#waiting.get(table);
      if (queue !== undefined) {
        queue.push(waiting);
        return;
      }
      this.#waiting.set(table, [waiting]);
      void this.#drain(table);
    });
  }

  /** Never rejects; the waiting requests get the errors. */
  async #drain(table: TableId): Promise<void> {
    const queue = this.#waiting.get(table) ?? [];
    while (queue.length > 0) {
      const requests = [...queue];
      let outcomes: readonly ExtendOutcome[] = [];
      try {
        await this.#port.change((state) => {
          const batch = decideBatch(state, table, requests);
          outcomes = batch.outcomes;
          return batch.decision;
        });
        for (const [i, { resolve }] of queue.splice(0, outcomes.length).entries()) {
          resolve(outcomes[i]!);
        }
      } catch (error) {
        for (const { reject } of queue.splice(0, requests.length)) reject(error);
      }
    }
    this.#waiting.delete(table);
  }
}

/**
 * Returns the outcome if no record is needed, because the additions are invalid or exist already.
 */
function outcomeWithoutChange(
  state: CatalogState,
  table: TableId,
  additions: SchemaAdditions,
): ExtendOutcome | undefined {
  const schema = state.tables.get(table)?.schema;
  if (schema === undefined) return { kind: 'table-gone' };
  const error = checkAdditions(schema, additions);
  if (error !== undefined) return { kind: 'refused', error };
  return missingFrom(schema, additions) === undefined ? { kind: 'extended', schema } : undefined;
}

function decideBatch(
  state: CatalogState,
  table: TableId,
  requests: readonly PendingRequest[],
): BatchDecision {
  let schema = state.tables.get(table)?.schema;
  if (schema === undefined) {
    return { decision: undefined, outcomes: requests.map(() => ({ kind: 'table-gone' })) };
  }
  const accepted: SchemaAdditions[] = [];
  const rejections: (ExtendOutcome | undefined)[] = [];
  let chars = 0;
  for (const { additions } of requests) {
    if (chars > SCHEMA_PIECE_CHARS_MAX) break;
    const error = checkAdditions(schema, additions);
    rejections.push(error && { kind: 'refused', error });
    const missing = error === undefined ? missingFrom(schema, additions) : undefined;
    if (missing === undefined) continue;
    accepted.push(missing);
    chars += JSON.stringify(missing).length;
    schema = schema.extended(missing);
  }
  const extended: ExtendOutcome = { kind: 'extended', schema };
  return {
    decision:
      accepted.length === 0
        ? undefined
        : { kind: 'schema-extended', table, additions: merged(accepted) },
    outcomes: rejections.map((error) => error ?? extended),
  };
}

function merged(additions: readonly SchemaAdditions[]): SchemaAdditions {
  const comments = additions.flatMap(({ comments: own = [] }) => own);
  return {
    ...(comments.length > 0 && { comments }),
    dimensions: additions.flatMap(({ dimensions = [] }) => dimensions),
    measures: additions.flatMap(({ measures }) => measures),
    attributes: additions.flatMap(({ attributes }) => attributes),
  };
}

/** Splits the additions so that each piece fits a metadata record, even on top of a full batch. */
function* piecesOf(additions: SchemaAdditions): Generator<SchemaAdditions> {
  if (JSON.stringify(additions).length <= SCHEMA_PIECE_CHARS_MAX) {
    yield additions;
    return;
  }
  const { dimensions = [] } = additions;
  const rest = { ...additions, dimensions: [], measures: [], attributes: [] };
  if (dimensions.length > 0) yield { ...rest, dimensions };
  for (const measures of chunks(additions.measures)) yield { ...rest, measures };
  for (const attributes of chunks(additions.attributes)) yield { ...rest, attributes };
}

function* chunks<Entry>(entries: readonly Entry[]): Generator<readonly Entry[]> {
  let chunk: Entry[] = [];
  let chars = 0;
  for (const entry of entries) {
    const size = JSON.stringify(entry).length;
    if (chunk.length > 0 && chars + size > SCHEMA_PIECE_CHARS_MAX) {
      yield chunk;
      chunk = [];
      chars = 0;
    }
    chunk.push(entry);
    chars += size;
  }
  if (chunk.length > 0) yield chunk;
}
