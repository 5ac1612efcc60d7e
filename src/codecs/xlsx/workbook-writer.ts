/**
 * Streams an Excel workbook (.xlsx) with one sheet for each result. The files that list the sheets
 * come last, so the output of a failed writer cannot be mistaken for a complete workbook.
 */
import { TextReader, ZipWriter } from '@zip.js/zip.js/lib/zip-core-custom.js';
import type { ColumnHead } from '../text/api.ts';
import { packageFiles, sheetPath } from './package-xml.ts';
import { type RowBatches, sheetXml } from './sheet-xml.ts';

export class WorkbookWriter {
  readonly #zip: ZipWriter<unknown>;
  #sheetCount = 0;

  constructor(write: (bytes: Uint8Array) => void | Promise<void>) {
    this.#zip = new ZipWriter(new WritableStream<Uint8Array>({ write }), {
      useWebWorkers: false,
      useCompressionStream: true,
      // By default, entries of unknown size use ZIP64, which not all spreadsheets read.
      zip64: false,
      // With a fixed date, the same rows produce the same file.
      lastModDate: new Date(2000, 0, 1),
      extendedTimestamp: false,
    });
  }

  /**
   * Adds a sheet. Throws ExcelLimitError, or the error of `batches`, after which the writer must
   * not be used.
   */
  async addSheet(columns: readonly ColumnHead[], batches: RowBatches): Promise<void> {
    const chunks = sheetXml(columns, batches);
    const readable = new ReadableStream<Uint8Array>({
      async pull(controller) {
        const { done, value } = await chunks.next();
        if (done) controller.close();
        else controller.enqueue(value);
      },
      cancel: async () => void (await chunks.return(undefined)),
    });
    await this.#zip.add(sheetPath(++this.#sheetCount), readable);
  }

  async close(): Promise<void> {
    // A workbook without sheets is invalid.
    if (this.#sheetCount === 0) await this.addSheet([], []);
    for (const [path, xml] of Object.entries(packageFiles(this.#sheetCount))) {
      await this.#zip.add(path, new TextReader(xml));
    }
    await this.#zip.close();
  }
}
