/**
 * Renames, drops and writes in any order, compared with a model in which every column is an object
 * with the names that it has had.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { TableSchema } from './table-schema.ts';

interface ColumnModel {
  shown: string;
  readonly id: number;
  readonly isDimension: boolean;
  readonly key: string;
}

class SchemaModel {
  readonly columns: ColumnModel[] = [];
  /** What a name in a record means. */
  readonly meant = new Map<string, ColumnModel>();
  readonly keys = new Set<string>();
  #attributes = 0;
  #dimensions = 0;

  write(name: string, isDimension: boolean): boolean {
    const known = this.meant.get(name);
    if (known !== undefined) return known.isDimension === isDimension;
    const id = isDimension ? this.#dimensions++ : this.#attributes++;
    const key = this.keys.has(name) ? `${name}:${id}` : name;
    if (isDimension) this.keys.add(key);
    const column = { shown: name, id, isDimension, key };
    this.columns.push(column);
    this.meant.set(name, column);
    return true;
  }

  rename(name: string, to: string): boolean {
    const column = this.columns.find(({ shown }) => shown === name);
    if (column === undefined || this.columns.some(({ shown }) => shown === to)) return false;
    column.shown = to;
    this.meant.set(to, column);
    return true;
  }

  drop(name: string): boolean {
    const column = this.columns.find(({ shown }) => shown === name);
    if (column === undefined) return this.meant.delete(name);
    if (column.isDimension) return false;
    this.columns.splice(this.columns.indexOf(column), 1);
    for (const [each, of] of this.meant) if (of === column) this.meant.delete(each);
    return true;
  }
}

const name = fc.constantFrom('a', 'b', 'c', 'd');
const step = fc.oneof(
  fc.tuple(fc.constant('write' as const), name, fc.boolean()),
  fc.tuple(fc.constant('rename' as const), name, name),
  fc.tuple(fc.constant('drop' as const), name, fc.constant(true)),
);

test('a name resolves to the column that had it last, even after a snapshot', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const model = new SchemaModel();
      let schema = TableSchema.empty;
      for (const [what, first, second] of steps) {
        if (what === 'write' && model.write(first, second === true)) {
          schema = schema.extended({
            ...(second === true ? { dimensions: [first] } : {}),
            attributes: second === true ? [] : [{ name: first, type: 'double' }],
            measures: [],
          });
        }
        if (what === 'rename' && model.rename(first, String(second))) {
          schema = schema.renamed(first, String(second));
        }
        if (what === 'drop' && model.drop(first)) schema = schema.dropped(first);
        schema = TableSchema.fromJson(JSON.parse(JSON.stringify(schema.toJson())));
        const shown = schema.columns.flatMap(({ name: each, kind }) =>
          kind === 'dimension' || kind === 'multi' ? each : [],
        );
        expect(shown.toSorted()).toEqual(model.columns.map((column) => column.shown).toSorted());
        for (const written of ['a', 'b', 'c', 'd']) {
          const column = model.meant.get(written);
          const id = column?.id;
          expect(schema.dimensionId(written)).toBe(column?.isDimension ? id : undefined);
          expect(schema.attributeIndex(written)).toBe(column?.isDimension ? undefined : id);
          const isFormer = column !== undefined && column.shown !== written;
          expect(schema.formerNames.get(written)).toBe(isFormer ? column.shown : undefined);
        }
        const keys = model.columns.filter(({ isDimension }) => isDimension);
        for (const { id, key } of keys) expect(schema.seriesKey(id)).toBe(key);
      }
    }),
    { numRuns: scaled(300) },
  );
});
