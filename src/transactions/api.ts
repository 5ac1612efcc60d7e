/**
 * Transactions, in which everything runs that changes a table, apart from writes and maintenance.
 */
export { AppendedRows } from './appended-rows.ts';
export { tableGone } from './rollback.ts';
export { Transaction } from './transaction.ts';
export type { Committed } from './transaction-log.ts';
export { transactionIdOf } from './transaction-log.ts';
export type { AuditedChange, TransactionRequest, TransactionsDeps } from './transactions.ts';
export { Transactions } from './transactions.ts';
