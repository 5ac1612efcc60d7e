/**
 * The text of one SELECT, which grows clause by clause.
 *
 * A relation becomes a Select. The next relation extends it as long as SQL's order of evaluation
 * allows that, and otherwise starts a new Select around it:
 *
 *     FROM → WHERE → GROUP BY → select list → DISTINCT → ORDER BY → LIMIT
 *
 * `star` stands for all columns of FROM. Items are expressions over FROM with generated names.
 * ORDER BY refers to an item or a column of FROM, so columns can still be removed from the list
 * afterwards.
 */
export interface Item {
  readonly name: string;
  readonly text: string;
}

export interface Order {
  /** The column or item to sort by, or an expression over FROM. */
  readonly text: string;
  /** The direction, such as ` DESC NULLS LAST`. */
  readonly direction: string;
}

export interface Select {
  readonly star: boolean;
  readonly items: readonly Item[];
  readonly distinct: boolean;
  readonly from: string;
  readonly where: readonly string[];
  readonly groupBy?: string;
  readonly orderBy: readonly Order[];
  readonly limit?: string;
  /** Texts such as `w1 AS (…)`, which come before the SELECT. */
  readonly ctes: readonly string[];
}

export function selectFrom(from: string): Select {
  return { star: true, items: [], distinct: false, from, where: [], orderBy: [], ctes: [] };
}

/** Whether the Select is just `SELECT * FROM x`, which can be written `x`. */
export function isBare(select: Select): boolean {
  return isPlainStar(select) && select.where.length === 0 && select.ctes.length === 0;
}

/** Whether the Select has no clause after WHERE yet. */
export function isPlainStar(select: Select): boolean {
  return select.star && select.items.length === 0 && !isOrdered(select) && !select.distinct;
}

export function isOrdered(select: Select): boolean {
  return select.orderBy.length > 0 || select.limit !== undefined;
}

/** The Select with only these columns, in this order. This is not possible after DISTINCT. */
export function withColumns(select: Select, names: readonly string[]): Select {
  const items = new Map(select.items.map((item) => [item.name, item]));
  const list = names.map((name) => items.get(name) ?? { name, text: name });
  const kept = new Set(names);
  const orderBy = select.orderBy.map((order) => {
    const item = kept.has(order.text) ? undefined : items.get(order.text);
    return item === undefined ? order : { ...order, text: item.text };
  });
  return { ...select, star: false, items: list, orderBy };
}

const CONSTANT = /^(?:'(?:[^']|'')*'|[\d.]+(?:e[+-]?\d+)?|NULL|true|false)$/i;

/**
 * Whether an ORDER BY key is a constant, which does not affect the order. DuckDB rejects a string
 * there, and interprets a number as a column position.
 */
export function isConstant(text: string): boolean {
  return CONSTANT.test(text);
}

export function selectText(select: Select): string {
  const { from, where, groupBy, orderBy, limit, ctes } = select;
  const order = orderBy
    .filter(({ text }) => !isConstant(text))
    .map(({ text, direction }) => `${text}${direction}`);
  const clauses = [
    ctes.length === 0 ? '' : `WITH ${ctes.join(', ')}`,
    `SELECT ${select.distinct ? 'DISTINCT ' : ''}${listText(select)} FROM ${from}`,
    where.length === 0 ? '' : `WHERE ${where.join(' AND ')}`,
    groupBy === undefined ? '' : `GROUP BY ${groupBy}`,
    order.length === 0 ? '' : `ORDER BY ${order.join(', ')}`,
    limit ?? '',
  ];
  return clauses.filter((clause) => clause !== '').join(' ');
}

const WORDS = /'(?:[^']|'')*'|\w+/g;

/**
 * Splits items into stages, each of which can refer to the names of earlier stages. DuckDB does not
 * let an item with a sub-query refer to another item of the same SELECT.
 */
export function inSteps(items: readonly Item[]): readonly (readonly Item[])[] {
  const steps: Item[][] = [];
  const stepsBefore = new Map<string, number>();
  for (const item of items) {
    const used = stepsBefore.size === 0 ? [] : (item.text.match(WORDS) ?? []);
    const at = used.reduce((most, word) => Math.max(most, stepsBefore.get(word) ?? 0), 0);
    const step = steps[at];
    if (step === undefined) steps.push([item]);
    else step.push(item);
    stepsBefore.set(item.name, at + 1);
  }
  return steps;
}

/** A list must not be empty, even if only the number of rows matters. */
function listText({ star, items }: Select): string {
  if (!star && items.length === 0) return '1 AS z';
  const list = items.map(({ name, text }) => (name === text ? name : `${text} AS ${name}`));
  return (star ? ['*', ...list] : list).join(', ');
}
