/**
 * The schema of a Parquet file for the columns of a result. Everything may be NULL.
 *
 *     boolean, integer, bigint, double     the same
 *     varchar, intervals                   UTF8; an interval is formatted as in a query result
 *     date                                 DATE
 *     timestamp                            INT96 for UNLOAD (see docs/decisions), else nanoseconds
 *     array(T)                             LIST of T
 *     row(a T, …)                          group with the fields
 *     timeseries(T)                        LIST of groups with `time` and `value`
 */

import { splitCells } from '../../../base/time/calendar.ts';
import {
  Int96Values,
  type Leaf,
  type PageValues,
  type ParquetSchema,
  type ParquetType,
  PlainValues,
  type SchemaElement,
  type SchemaNode,
  TextValues,
} from '../../../codecs/parquet/api.ts';
import type { ResultColumn, SqlType } from '../../analyse/api.ts';
import { valueText } from './value-text.ts';

interface SchemaPosition {
  readonly path: string[];
  readonly definition: number;
  readonly repetition: number;
}

type TimestampType = 'INT96' | 'INT64';

const NANOSECONDS = { type: 'TIMESTAMP', unit: 'NANOS' } as const;

export function parquetSchema(
  columns: readonly ResultColumn[],
  timestamps: TimestampType,
): ParquetSchema {
  const builder = new SchemaBuilder(timestamps);
  builder.elements.push({ name: 'schema', num_children: columns.length });
  const top: SchemaPosition = { path: [], definition: 0, repetition: 0 };
  const nodes = columns.map(({ name, type }) => builder.add(name, type, top));
  return { elements: builder.elements, leaves: builder.leaves, columns: nodes };
}

class SchemaBuilder {
  readonly elements: SchemaElement[] = [];
  readonly leaves: Leaf[] = [];
  readonly #timestamps: TimestampType;

  constructor(timestamps: TimestampType) {
    this.#timestamps = timestamps;
  }

  add(name: string, type: SqlType, parent: SchemaPosition): SchemaNode {
    const position = {
      path: [...parent.path, name],
      definition: parent.definition + 1,
      repetition: parent.repetition,
    };
    switch (type.kind) {
      case 'array':
        return this.#list(type.element, position);
      case 'timeseries': {
        const time = { name: 'time', type: { kind: 'timestamp' } as const };
        const fields = [time, { name: 'value', type: type.value }];
        return this.#list({ kind: 'row', fields }, position);
      }
      case 'row':
        return this.#group(type, position);
      default:
        return this.#leaf(type, position);
    }
  }

  #leaf(type: SqlType, { path, definition, repetition }: SchemaPosition): SchemaNode {
    const { physical, converted } = leafType(type, this.#timestamps);
    this.elements.push({
      name: path.at(-1) ?? '',
      type: physical,
      repetition_type: 'OPTIONAL',
      ...(converted && {
        converted_type: converted,
        logical_type: { type: converted === 'UTF8' ? 'STRING' : 'DATE' },
      }),
      ...(type.kind === 'timestamp' &&
        physical === 'INT64' && {
          logical_type: { ...NANOSECONDS, isAdjustedToUTC: type.clock === 'utc' },
        }),
    });
    const levels = { definitionMax: definition, repetitionMax: repetition };
    this.leaves.push({ path, physical, ...levels, values: () => valuesOf(type, physical) });
    return { kind: 'leaf', leaves: [this.leaves.length - 1] };
  }

  /** The names of the inner groups are those that the format prescribes. */
  #list(element: SqlType, { path, definition, repetition }: SchemaPosition): SchemaNode {
    this.elements.push(
      {
        name: path.at(-1) ?? '',
        repetition_type: 'OPTIONAL',
        num_children: 1,
        converted_type: 'LIST',
        logical_type: { type: 'LIST' },
      },
      { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
    );
    const inner = {
      path: [...path, 'list'],
      definition: definition + 1,
      repetition: repetition + 1,
    };
    const node = this.add('element', element, inner);
    return { kind: 'list', element: node, leaves: node.leaves, repetition: inner.repetition };
  }

  #group({ fields }: Extract<SqlType, { kind: 'row' }>, position: SchemaPosition): SchemaNode {
    this.elements.push({
      name: position.path.at(-1) ?? '',
      repetition_type: 'OPTIONAL',
      num_children: fields.length,
    });
    const names = fieldNames(fields);
    const nodes = fields.map(({ type }, at) => this.add(names[at] ?? '', type, position));
    return { kind: 'group', fields: nodes, leaves: nodes.flatMap((node) => node.leaves) };
  }
}

function valuesOf(type: SqlType, physical: ParquetType): PageValues {
  if (physical === 'BYTE_ARRAY') return new TextValues((view) => valueText(view, type));
  return physical === 'INT96'
    ? new Int96Values(splitCells)
    : new PlainValues(physical === 'BOOLEAN');
}

/** A field without a name, or with that of an earlier field, is named after its position. */
export function fieldNames(fields: readonly { readonly name?: string }[]): readonly string[] {
  const names = fields.map(({ name }, at) => name ?? `field${at}`);
  const taken = new Set<string>(names);
  return names.map((name, at) => {
    if (names.indexOf(name) === at) return name;
    let other = `field${at}`;
    while (taken.has(other)) other = `_${other}`;
    taken.add(other);
    return other;
  });
}

function leafType(
  { kind }: SqlType,
  timestamps: TimestampType,
): {
  readonly physical: ParquetType;
  readonly converted?: 'UTF8' | 'DATE';
} {
  switch (kind) {
    case 'boolean':
      return { physical: 'BOOLEAN' };
    case 'integer':
      return { physical: 'INT32' };
    case 'date':
      return { physical: 'INT32', converted: 'DATE' };
    case 'bigint':
      return { physical: 'INT64' };
    case 'double':
      return { physical: 'DOUBLE' };
    case 'timestamp':
      return { physical: timestamps };
    default:
      return { physical: 'BYTE_ARRAY', converted: 'UTF8' };
  }
}
