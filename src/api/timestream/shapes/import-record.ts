/** The records of imports in requests. Their members have the names under which they are stored. */
import { IMPORT_FILES_AT_ONCE_MAX, IMPORT_RANGES_MAX } from '../../../base/limits/batch-load.ts';
import type { Interval } from '../../../base/numbers/intervals.ts';
import { integer, list, required, type Shape, structure, text } from './shape.ts';

/** A short text would stand for the sources of many files, which all begin with it. */
const FILE = text({ min: 8, max: 4200 });
const LOAD = required(text({ min: 1, max: 64, pattern: '\\w+' }));
const PREFIX = { rows: required(integer({ min: 0 })), hash: required(text({ max: 32 })) };
const RANGE = list(integer({ min: 0 }), { min: 2, max: 2 }) as Shape<Interval>;
const STORED = required(list(RANGE, { max: IMPORT_RANGES_MAX }));

export const BEGUN_IMPORTS = list(
  structure({
    file: required(FILE),
    name: required(text({ max: 256 })),
    load: LOAD,
    ...PREFIX,
    complete: structure(PREFIX),
    samples: required(text({ max: 512 })),
    stored: STORED,
    replaces: list(FILE, { min: 1, max: IMPORT_FILES_AT_ONCE_MAX }),
    follows: text({ max: 32 }),
  }),
  { max: IMPORT_FILES_AT_ONCE_MAX },
);

export const IMPORT_PROGRESS = list(
  structure({ file: required(FILE), load: LOAD, stored: STORED }),
  {
    max: IMPORT_FILES_AT_ONCE_MAX,
  },
);
