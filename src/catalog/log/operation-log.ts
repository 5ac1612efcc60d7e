/** Presents the metadata log, which holds records, as a log of operations. */
import type { LogIndex } from '../../base/brand.ts';
import { type Metadata, parseRecord } from '../../substrate/metadata/api.ts';
import type { LogEntry } from '../../substrate/wal/api.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { type Operation, operationsIn, type SingleOperation } from '../operations.ts';
import { catalogModel } from './catalog-model.ts';
import { decodeOperation, encodeOperation } from './record-codec.ts';
import type { CatalogRecord } from './records.ts';

/** The metadata log as it has been opened with `catalogModel`. */
export type CatalogMetadata = Metadata<CatalogState, CatalogRecord>;

/** Its members behave like those of Metadata. */
export class OperationLog {
  readonly #metadata: CatalogMetadata;

  constructor(metadata: CatalogMetadata) {
    this.#metadata = metadata;
  }

  get state(): CatalogState {
    return this.#metadata.state;
  }

  get position(): LogIndex {
    return this.#metadata.position;
  }

  change(decide: (state: CatalogState) => Decision<Operation>): Promise<CatalogState> {
    return this.#metadata.change((state) => {
      const decided = decide(state);
      return decided === undefined || decided instanceof Error ? decided : encodeOperation(decided);
    });
  }

  catchUp(): Promise<CatalogState> {
    return this.#metadata.catchUp();
  }

  onChange(listener: (state: CatalogState, operation: Operation, index: LogIndex) => void): void {
    this.#metadata.onChange((state, record, at) => listener(state, decodeOperation(record), at));
  }
}

/**
 * Reads an entry of the metadata log without applying it. The log's own marks have no operations,
 * and neither have the kinds of records that only a newer release knows.
 */
export function operationsOfEntry({ index, payload }: LogEntry): readonly SingleOperation[] {
  const record = parseRecord(payload, index);
  if (!Object.hasOwn(catalogModel.versions, record.kind)) return [];
  return operationsIn(decodeOperation(record as CatalogRecord));
}
