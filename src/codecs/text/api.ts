/** What text formats share: character encodings, and rows as lines for programs and spreadsheets. */
export { encodingByName } from './code-page.ts';
export { RescanBudget } from './rescan-budget.ts';
export {
  type ColumnHead,
  csvField,
  csvLine,
  distinctNames,
  isNumberType,
  jsonObjects,
  markdownHead,
  markdownLine,
  type TextRow,
} from './row-text.ts';
export {
  escapeFormula,
  formulaCount,
  pastedValue,
  reportedRow,
  spreadsheetLine,
  startsLikeFormula,
} from './spreadsheet-text.ts';
export { TextDecoding } from './text-encoding.ts';
export { Utf8Chunks } from './utf8-chunks.ts';
