/** Writes figures as Markdown tables, each below the comment `<!-- figures: TABLE -->` of a page. */
import type { Figures } from '../lib/figures.ts';

type Cells = Figures['cells'];

const MARKED_TABLE = /^<!-- figures: (.+) -->\n(?:\n?\|.*\n)*/gm;

/** Throws if the page has a table without figures. */
export function withTables(page: string, figures: readonly Figures[]): string {
  return page.replaceAll(MARKED_TABLE, (_, table: string) => {
    return `<!-- figures: ${table} -->\n\n${markdownOf(rowsOf(figures, table))}`;
  });
}

export function rowsOf(figures: readonly Figures[], name: string): ReadonlyMap<string, Cells> {
  const rows = new Map<string, Cells>();
  for (const { table, row, cells } of figures)
    if (table === name) rows.set(row, { ...rows.get(row), ...cells });
  if (rows.size === 0) throw new Error(`no run has figures for the table ${name}`);
  return rows;
}

function markdownOf(rows: ReadonlyMap<string, Cells>): string {
  const all = [...rows.values()];
  const columns = [...new Set(all.flatMap(Object.keys))];
  const isNumeric = (column: string) => all.some((cells) => typeof cells[column] === 'number');
  const lines = [
    ['', ...columns],
    ['---', ...columns.map((column) => (isNumeric(column) ? '---:' : '---'))],
    ...[...rows].map(([row, cells]) => [row, ...columns.map((column) => textOf(cells[column]))]),
  ];
  return lines.map((cells) => `| ${cells.join(' | ')} |\n`.replaceAll('  ', ' ')).join('');
}

function textOf(value: Cells[string]): string {
  if (typeof value !== 'number') return value ?? '';
  if (value >= 100 || Number.isInteger(value)) return Math.round(value).toLocaleString('en-US');
  return value.toFixed(value < 10 ? 2 : 1);
}
