/** Writes Excel workbooks. */
export { ExcelLimitError } from './excel-limit-error.ts';
export { newWorkbook, type WorkbookWriter } from './new-workbook.ts';
