/** What every campaign of the differential test has to show. */
import { expect } from 'vitest';
import { type Report, summaryOf } from './campaign.ts';

export function expectNoDifference(report: Report): void {
  console.log(summaryOf(report));
  expect(report.findings).toEqual([]);
  // A grammar that produces errors or empty results would compare nothing.
  expect(report.rejected).toEqual([]);
  expect(report.empty).toBeLessThan(report.queries / 2);
  // FILL is not SQL, so an evaluator of it would only repeat the implementation.
  expect(report.unevaluated.filter((lacked) => !lacked.includes('FILL'))).toEqual([]);
}
