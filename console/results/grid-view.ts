/**
 * Virtual scrolling: computes which rows of a long table are visible and where to render them.
 *
 * Browsers limit the height of an element. If the rows exceed that limit, the scroll position is
 * scaled, so that each step of the scroll bar moves by several rows.
 */
export const ROW_HEIGHT = 26;
const HEIGHT_MAX = 8_000_000;
/** The number of extra rows rendered above and below the viewport. */
const MARGIN = 6;

export interface GridView {
  /** The height of the element that holds the rows. */
  readonly height: number;
  /** How far the rows move when the scroll bar moves by one pixel. */
  readonly scale: number;
  readonly first: number;
  /** The index after the last rendered row. */
  readonly end: number;
  /** The vertical offset of the first rendered row. */
  readonly offset: number;
}

export function gridView(rows: number, scrolled: number, visibleHeight: number): GridView {
  const fullHeight = rows * ROW_HEIGHT;
  const height = Math.min(fullHeight, HEIGHT_MAX);
  const scale =
    height <= visibleHeight ? 1 : (fullHeight - visibleHeight) / (height - visibleHeight);
  const top = scrolled * scale;
  const first = Math.max(0, Math.floor(top / ROW_HEIGHT) - MARGIN);
  const end = Math.min(rows, Math.ceil((top + visibleHeight) / ROW_HEIGHT) + MARGIN);
  return { height, scale, first, end, offset: first * ROW_HEIGHT - top + scrolled };
}

/** The number of extra columns rendered on each side of the viewport. */
const COLUMNS_MARGIN = 2;

/**
 * Returns the half-open range of columns to render. `widths`, `scrolled` and `visibleWidth` must be
 * in the same unit.
 */
export function visibleColumns(
  widths: readonly number[],
  scrolled: number,
  visibleWidth: number,
): readonly [first: number, end: number] {
  let right = 0;
  const rights = widths.map((width) => {
    right += width;
    return right;
  });
  const first = rights.findIndex((each) => each > scrolled);
  const last = rights.findIndex((each) => each >= scrolled + visibleWidth);
  const end = last < 0 ? widths.length : last + 1;
  return [
    Math.max(0, (first < 0 ? widths.length : first) - COLUMNS_MARGIN),
    Math.min(widths.length, end + COLUMNS_MARGIN),
  ];
}

/** Returns the scroll position that brings a row into view, or undefined if it is visible. */
export function scrollTo(
  row: number,
  { scale }: GridView,
  scrolled: number,
  visibleHeight: number,
): number | undefined {
  const top = row * ROW_HEIGHT;
  // The header covers the first row.
  const usableHeight = visibleHeight - 2 * ROW_HEIGHT;
  if (top < scrolled * scale) return top / scale;
  return top > scrolled * scale + usableHeight ? (top - usableHeight) / scale : undefined;
}
