/**
 * The schema of a file that is written as a stream. Only its leaves are stored. With each value
 * come two numbers (levels), which say how much of its path exists, and where a new list begins.
 */
import type { writeMetadata } from 'hyparquet-writer/src/metadata.js';
import type { PageValues } from './page-values.ts';

/** The metadata at the end of a file. */
export type FileMetadata = Parameters<typeof writeMetadata>[1];

export type SchemaElement = FileMetadata['schema'][number];

export type ParquetType = NonNullable<SchemaElement['type']>;

export interface Leaf {
  readonly path: string[];
  readonly physical: ParquetType;
  /** The level of a value that exists. */
  readonly definitionMax: number;
  /** The number of lists around the value. */
  readonly repetitionMax: number;
  /** Creates the encoder of its values. */
  readonly values: () => PageValues;
}

/** `leaves` are the numbers of all leaves below the node. */
export type SchemaNode =
  | { readonly kind: 'leaf'; readonly leaves: readonly [number] }
  | {
      readonly kind: 'list';
      readonly element: SchemaNode;
      readonly leaves: readonly number[];
      /** The level that marks a further element of the same list. */
      readonly repetition: number;
    }
  | {
      readonly kind: 'group';
      readonly fields: readonly SchemaNode[];
      readonly leaves: readonly number[];
    };

export interface ParquetSchema {
  readonly elements: SchemaElement[];
  readonly leaves: readonly Leaf[];
  /** One node for each column of the result. */
  readonly columns: readonly SchemaNode[];
}
