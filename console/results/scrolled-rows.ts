/** A hook for virtual scrolling, which renders only the visible rows of a list (grid-view.ts). */
import { useSignal } from '@preact/signals';
import type { RefObject, TargetedEvent } from 'preact';
import { useEffect } from 'preact/hooks';
import { type GridView, gridView, ROW_HEIGHT, scrollTo } from './grid-view.ts';

export interface ScrolledRows {
  readonly view: GridView;
  /** The element's horizontal scroll offset and visible width. */
  readonly left: number;
  readonly width: number;
  /** The number of rows that fit below the header. */
  readonly page: number;
  readonly onScroll: (event: TargetedEvent<HTMLElement>) => void;
  /** Scrolls just far enough to bring a row into view. */
  readonly show: (row: number) => void;
}

/** `element` is the scroll container. */
export function useScrolledRows(
  element: RefObject<HTMLElement | null>,
  count: number,
): ScrolledRows {
  const scrolled = useSignal(0);
  const height = useSignal(400);
  const left = useSignal(0);
  const width = useSignal(0);
  useEffect(() => {
    const observed = element.current as HTMLElement;
    const resizing = new ResizeObserver(() => {
      height.value = observed.clientHeight;
      width.value = observed.clientWidth;
    });
    resizing.observe(observed);
    return () => resizing.disconnect();
  }, []);
  const view = gridView(count, scrolled.value, height.value);
  return {
    view,
    left: left.value,
    width: width.value,
    page: Math.floor(height.value / ROW_HEIGHT) - 2,
    onScroll: ({ currentTarget }) => {
      scrolled.value = currentTarget.scrollTop;
      left.value = currentTarget.scrollLeft;
    },
    show: (row) => {
      const to = scrollTo(row, view, scrolled.value, height.value);
      if (to !== undefined && element.current) element.current.scrollTop = to;
    },
  };
}
