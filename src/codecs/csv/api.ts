/** Splits CSV into rows and fields. */
export { type CsvFormat, CsvReader } from './csv-reader.ts';
