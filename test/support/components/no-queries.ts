/** A query stub for tests of write-only endpoints, which never call it. */
import type { QueryService } from '../../../src/statements/api.ts';

const unexpected = (): never => {
  throw new Error('writing asks no queries');
};

export const NO_QUERIES: QueryService = {
  query: unexpected,
  cancel: unexpected,
  prepare: unexpected,
  stop: () => {},
};

export const NO_RULES = { statusOf: unexpected };
