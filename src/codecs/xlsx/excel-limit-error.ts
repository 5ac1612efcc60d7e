/** The error for a result that Excel cannot hold. Results are never truncated to fit. */
export class ExcelLimitError extends Error {
  override readonly name = 'ExcelLimitError';

  constructor(subject: string, limit: number, unit: string) {
    const amount = `${limit.toLocaleString('en-US')} ${unit}`;
    super(`${subject} has more than ${amount}, which is the limit for Excel; use CSV or Parquet`);
  }
}
