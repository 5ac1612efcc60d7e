/** The files of a workbook other than its sheets (ECMA-376): styles, and the lists of files. */

const DECLARATION = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n';
const SCHEMAS = 'http://schemas.openxmlformats.org';
const MAIN = `${SCHEMAS}/spreadsheetml/2006/main`;
const RELATIONSHIPS = `${SCHEMAS}/officeDocument/2006/relationships`;

/** Indexes into `cellXfs` below. Index 0 is the default style. */
export const STYLE = { header: 1, string: 2, timestamp: 3, date: 4, integer: 5 } as const;

/** With `quotePrefix`, a string such as `=1+1` remains a string when its cell is edited. */
const STYLES = `<numFmts count="2">
<numFmt numFmtId="164" formatCode="yyyy\\-mm\\-dd\\ hh:mm:ss.000"/>
<numFmt numFmtId="165" formatCode="yyyy\\-mm\\-dd"/>
</numFmts>
<fonts count="2">
<font><sz val="11"/><name val="Calibri"/></font>
<font><b/><sz val="11"/><name val="Calibri"/></font>
</fonts>
<fills count="2">
<fill><patternFill patternType="none"/></fill>
<fill><patternFill patternType="gray125"/></fill>
</fills>
<borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>
<cellStyleXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0"/></cellStyleXfs>
<cellXfs count="6">
<xf numFmtId="0" fontId="0" fillId="0" borderId="0" xfId="0"/>
<xf numFmtId="0" fontId="1" fillId="0" borderId="0" xfId="0" quotePrefix="1" applyFont="1"/>
<xf numFmtId="0" fontId="0" fillId="0" borderId="0" xfId="0" quotePrefix="1"/>
<xf numFmtId="164" fontId="0" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/>
<xf numFmtId="165" fontId="0" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/>
<xf numFmtId="1" fontId="0" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/>
</cellXfs>
<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles>`;

export const SHEET_START = `${DECLARATION}<worksheet xmlns="${MAIN}">`;

/** Sheets are numbered from 1. */
export function sheetPath(number: number): string {
  return `xl/worksheets/sheet${number}.xml`;
}

/** Returns the contents of the files by their paths. */
export function packageFiles(sheetCount: number): Readonly<Record<string, string>> {
  const perSheet = (xml: (number: number) => string) =>
    Array.from({ length: sheetCount }, (_, at) => xml(at + 1)).join('');
  const sheets = perSheet((n) => `<sheet name="Result ${n}" sheetId="${n}" r:id="sheet${n}"/>`);
  return {
    '[Content_Types].xml': xmlFile(
      'Types',
      `${SCHEMAS}/package/2006/content-types`,
      '<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>' +
        '<Default Extension="xml" ContentType="application/xml"/>' +
        contentType('xl/workbook.xml', 'sheet.main') +
        contentType('xl/styles.xml', 'styles') +
        perSheet((n) => contentType(sheetPath(n), 'worksheet')),
    ),
    '_rels/.rels': relationships(relationship('workbook', 'officeDocument', 'xl/workbook.xml')),
    'xl/workbook.xml':
      `${DECLARATION}<workbook xmlns="${MAIN}" xmlns:r="${RELATIONSHIPS}">` +
      `<bookViews><workbookView/></bookViews><sheets>${sheets}</sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': relationships(
      relationship('styles', 'styles', 'styles.xml') +
        perSheet((n) => relationship(`sheet${n}`, 'worksheet', `worksheets/sheet${n}.xml`)),
    ),
    'xl/styles.xml': xmlFile('styleSheet', MAIN, STYLES),
  };
}

function xmlFile(root: string, namespace: string, content: string): string {
  return `${DECLARATION}<${root} xmlns="${namespace}">${content}</${root}>`;
}

function contentType(path: string, kind: string): string {
  const type = `application/vnd.openxmlformats-officedocument.spreadsheetml.${kind}+xml`;
  return `<Override PartName="/${path}" ContentType="${type}"/>`;
}

function relationships(content: string): string {
  return xmlFile('Relationships', `${SCHEMAS}/package/2006/relationships`, content);
}

function relationship(id: string, type: string, target: string): string {
  return `<Relationship Id="${id}" Type="${RELATIONSHIPS}/${type}" Target="${target}"/>`;
}
