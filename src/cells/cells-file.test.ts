import { describe, expect, test } from 'vitest';
import { CellDirectory } from './cell-directory.ts';
import { type CellsJson, InvalidCells, parseCells } from './cells-file.ts';

const address = (host: string) => ({ ingest: `http://${host}:8453`, query: `http://${host}:8453` });
const FILE: CellsJson = {
  cells: { cell1: address('10.0.0.1'), cell2: address('10.0.0.2') },
  accounts: { '123456789012': 'cell2' },
  defaultCell: 'cell1',
};
const parse = (change: object) => parseCells(JSON.stringify({ ...FILE, ...change }));

describe('parseCells()', () => {
  test('reads cells, accounts and the period for which clients keep an address', () => {
    const map = parse({ cachePeriodMinutes: 60 });
    expect([...map.cells.keys()]).toEqual(['cell1', 'cell2']);
    expect(map.cells.get('cell2')?.addresses?.query.host).toBe('10.0.0.2:8453');
    expect(map.accounts.get('123456789012')).toBe('cell2');
    expect(map.cachePeriodMinutes).toBe(60);
    expect(parse({}).cachePeriodMinutes).toBe(5);
    expect(parse({ accounts: undefined }).accounts.size).toBe(0);
  });

  test.each([
    [{ cells: undefined }, 'cells is missing; expected an object'],
    [{ cells: {} }, 'cells is {}; expected at least one cell'],
    [{ cells: { Cell: {} } }, /^a name in cells is "Cell"; expected lower-case letters/],
    [{ cells: { cell1: 'x' } }, 'cells.cell1 is "x"; expected an object'],
    [
      { cells: { cell1: { ingest: 'http://a' } } },
      /^cells\.cell1\.query is missing; expected an address without a path/,
    ],
    [
      { cells: { cell1: { ingest: 'a:1' } } },
      /^cells\.cell1\.ingest is "a:1"; expected an address/,
    ],
    [{ cells: { cell1: { ingest: 'http://a/b' } } }, /^cells\.cell1\.ingest is "http:\/\/a\/b"/],
    [{ cells: { cell1: { ingest: 'http://u:p@a' } } }, /^cells\.cell1\.ingest is "http:\/\/u:p@a"/],
    [
      { cells: { cell1: { write: 'http://a' } } },
      "cells.cell1 has a member 'write'; expected ingest, query",
    ],
    [{ accounts: { 12: 'cell1' } }, 'a name in accounts is "12"; expected 12 digits'],
    [
      { accounts: { '123456789012': 'cell3' } },
      'accounts.123456789012 is "cell3"; expected the name of a cell: cell1, cell2',
    ],
    [
      { defaultCell: undefined },
      'defaultCell is missing; expected the name of a cell: cell1, cell2',
    ],
    [{ cachePeriodMinutes: 0 }, 'cachePeriodMinutes is 0; expected a whole number from 1 to 1440'],
    [{ cachePeriodMinutes: 1.5 }, /^cachePeriodMinutes is 1\.5/],
    [{ defaultcell: 'cell1' }, /^the file has a member 'defaultcell'; expected cells, accounts, /],
  ])('refuses %j', (change, message) => {
    expect(() => parse(change)).toThrow(InvalidCells);
    expect(() => parse(change)).toThrow(message);
  });

  test.each([
    ['', /^it is not JSON: /],
    ['[]', 'the file is []; expected an object'],
  ])('refuses the text %j', (text, message) => {
    expect(() => parseCells(text)).toThrow(message);
  });
});

describe('CellDirectory', () => {
  test('knows the cell of each account, and its own accounts, as the newest file has them', () => {
    const cells = new CellDirectory(parse({}), 'cell2');
    const seen = (account: string) => [cells.cellOf(account).name, cells.isHere(account)];
    expect(seen('123456789012')).toEqual(['cell2', true]);
    expect(seen('000000000000')).toEqual(['cell1', false]);
    cells.replace(parse({ accounts: {}, defaultCell: 'cell2', cachePeriodMinutes: 7 }));
    expect(seen('000000000000')).toEqual(['cell2', true]);
    expect(cells.cachePeriodMinutes).toBe(7);
  });

  test('serves no account in a process that only answers discovery', () => {
    const cells = new CellDirectory(parse({}), undefined);
    expect(cells.isHere('123456789012')).toBe(false);
    expect(cells.isHere('000000000000')).toBe(false);
  });
});
