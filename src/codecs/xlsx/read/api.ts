/** Reads the XML, the strings and the dates of Excel workbooks. */
export { dateText, readDateStyles, serialDateMs } from './cell-dates.ts';
export { CellText, readSharedStrings, unescaped } from './cell-strings.ts';
export { type Attributes, readXml, type XmlHandler, XmlReader } from './xml-reader.ts';
