/** Tests statements that are cancelled or fail before all that they need has been fetched. */
import { expect, it } from 'vitest';
import { FetchedPages } from './fetched-pages.ts';
import type { EncodedPage } from './pages.ts';

const PAGE: EncodedPage = { rows: new Uint8Array(0), rowCount: 0, last: true, progress: 1 };
const REQUEST = { rowsMax: 1, bytesMax: 1 };

function pagesAfter(fetch: () => Promise<void>) {
  const happened: string[] = [];
  const source = {
    page: async () => {
      happened.push('page');
      return PAGE;
    },
    cancel: () => void happened.push('cancelled'),
  };
  const begin = async () => {
    happened.push('fetch');
    await fetch();
    return source;
  };
  return { happened, pages: new FetchedPages(begin) };
}

it('objects are fetched once, before the first page', async () => {
  const { happened, pages } = pagesAfter(async () => {});
  expect(happened).toEqual([]);
  await pages.page(REQUEST);
  await pages.page(REQUEST);
  expect(happened).toEqual(['fetch', 'page', 'page']);
});

it('a cancel does not wait for objects, and ends the statement once they are there', async () => {
  let arrive = (): void => {};
  const { happened, pages } = pagesAfter(
    () =>
      new Promise((resolve) => {
        arrive = resolve;
      }),
  );
  const page = pages.page(REQUEST);
  pages.cancel();
  await expect(page).rejects.toMatchObject({ kind: 'cancelled' });
  expect(happened).toEqual(['fetch']);
  arrive();
  await expect.poll(() => happened).toEqual(['fetch', 'cancelled']);
});

it('a statement whose objects cannot be fetched fails with the reason', async () => {
  const { pages } = pagesAfter(() => Promise.reject(new Error('the line is cut')));
  await expect(pages.page(REQUEST)).rejects.toMatchObject({
    kind: 'internal',
    message: expect.stringContaining('the line is cut'),
  });
});
