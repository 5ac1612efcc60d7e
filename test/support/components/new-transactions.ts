/** The transactions of a single server, for tests that build its components by hand. */
import { createLogger } from '../../../src/host/logger.ts';
import { createRegistry } from '../../../src/host/metrics/metrics.ts';
import { systemRandom } from '../../../src/host/random.ts';
import { Transactions, type TransactionsDeps } from '../../../src/transactions/api.ts';
import { OWNER } from './new-catalog.ts';
import { NO_AUDIT_LOG } from './no-audit-log.ts';

const ALONE = {
  member: 'alone',
  keepsDeleted: true,
  runningMembers: undefined,
  random: systemRandom,
  auditLog: NO_AUDIT_LOG,
  logger: createLogger({ level: 'silent', format: 'json' }),
  recoversOthers: () => true,
  isOwned: () => true,
  creatorOf: () => OWNER,
  catalogBarrier: async () => {},
  reached() {},
};

export function newTransactions(
  deps: Omit<TransactionsDeps, keyof typeof ALONE | 'registry'> & Partial<TransactionsDeps>,
): Transactions {
  return new Transactions({ ...ALONE, registry: createRegistry(), ...deps });
}
