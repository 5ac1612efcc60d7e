/** Creates Excel workbooks. The writer is loaded on demand, because it is large and rarely used. */
import type { WorkbookWriter } from './workbook-writer.ts';

export type { WorkbookWriter };

/** Starts a workbook, whose bytes are passed to `write` as they are produced. */
export async function newWorkbook(
  write: (bytes: Uint8Array) => void | Promise<void>,
): Promise<WorkbookWriter> {
  const writer = await import('./workbook-writer.ts');
  return new writer.WorkbookWriter(write);
}
