/** Names the parts of an object's file that a reader needs. Pure. */
import { isKeyColumn, type ObjectLayout } from '../format/object-layout.ts';

/** It includes the footer, unless it names only the summary. No selection means the whole file. */
export interface ObjectParts {
  /** The field ids of columns. */
  readonly fields?: readonly number[] | undefined;
  /** The row groups in which these are needed, by their first rows. The default is all. */
  readonly groups?: readonly number[] | undefined;
  /** The field ids of the columns whose Bloom filters are needed. */
  readonly filters?: readonly number[] | undefined;
  /** Present if the summary is needed: the ids of the measures whose statistics are. */
  readonly summary?: readonly number[] | undefined;
}

/** Returns the parts that tell whether an object has a row with some key. */
export function rowKeyParts(layout: ObjectLayout): ObjectParts {
  const keys = layout.filter(({ holds }) => holds.kind === 'time' || isKeyColumn(holds));
  return { fields: keys.map(({ fieldId }) => fieldId) };
}

export function needsFooter({ fields, filters, summary }: ObjectParts): boolean {
  return (fields ?? filters) !== undefined || summary === undefined;
}

/** Whether the footer is all that is selected. */
export function isFooterOnly({ fields = [], groups, filters = [], summary }: ObjectParts): boolean {
  return (fields.length === 0 || groups?.length === 0) && filters.length === 0 && !summary;
}

/** The union of some selections. */
export class PartSet {
  #isWhole = false;
  /** For each field, the row groups. */
  readonly #fields = new Map<number, Set<number> | 'all'>();
  readonly #filters = new Set<number>();
  #summary: Set<number> | undefined;
  #hasFooter = false;

  add(parts: ObjectParts | undefined): void {
    this.#hasFooter ||= parts === undefined || needsFooter(parts);
    this.#isWhole ||= parts === undefined;
    const { fields = [], groups, filters = [], summary } = parts ?? {};
    for (const field of fields) {
      const known = this.#fields.get(field) ?? [];
      if (known !== 'all') this.#fields.set(field, groups ? new Set([...known, ...groups]) : 'all');
    }
    for (const field of filters) this.#filters.add(field);
    if (summary) this.#summary = new Set([...(this.#summary ?? []), ...summary]);
  }

  has(parts: ObjectParts | undefined): boolean {
    if (this.#isWhole || parts === undefined) return this.#isWhole;
    const { fields = [], groups, filters = [], summary } = parts;
    const hasField = (field: number) =>
      groups?.every((from) => this.hasChunk(field, from)) ?? this.#fields.get(field) === 'all';
    const measures = this.#summary;
    return (
      (this.#hasFooter || !needsFooter(parts)) &&
      fields.every(hasField) &&
      filters.every((field) => this.#filters.has(field)) &&
      (!summary || (measures !== undefined && summary.every((id) => measures.has(id))))
    );
  }

  hasChunk(field: number, groupFrom: number): boolean {
    const groups = this.#isWhole ? 'all' : this.#fields.get(field);
    return groups === 'all' || groups?.has(groupFrom) === true;
  }
}
