/**
 * The system views of things that do not exist here, such as procedures and user-defined types.
 * Trino's JDBC driver reads them, by the column names of java.sql.DatabaseMetaData.
 */

/** The columns of each view, of which the strings come first and the numbers second. */
const COLUMNS: Readonly<Record<string, readonly [strings: string, numbers: string]>> = {
  procedures: [
    'PROCEDURE_CAT PROCEDURE_SCHEM PROCEDURE_NAME REMARKS SPECIFIC_NAME',
    'PROCEDURE_TYPE',
  ],
  procedure_columns: [
    `PROCEDURE_CAT PROCEDURE_SCHEM PROCEDURE_NAME COLUMN_NAME TYPE_NAME REMARKS COLUMN_DEF
     IS_NULLABLE SPECIFIC_NAME`,
    `COLUMN_TYPE DATA_TYPE PRECISION LENGTH SCALE RADIX NULLABLE SQL_DATA_TYPE SQL_DATETIME_SUB
     CHAR_OCTET_LENGTH ORDINAL_POSITION`,
  ],
  udts: ['TYPE_CAT TYPE_SCHEM TYPE_NAME CLASS_NAME REMARKS', 'DATA_TYPE BASE_TYPE'],
  super_types: ['TYPE_CAT TYPE_SCHEM TYPE_NAME SUPERTYPE_CAT SUPERTYPE_SCHEM SUPERTYPE_NAME', ''],
  super_tables: ['TABLE_CAT TABLE_SCHEM TABLE_NAME SUPERTABLE_NAME', ''],
  attributes: [
    `TYPE_CAT TYPE_SCHEM TYPE_NAME ATTR_NAME ATTR_TYPE_NAME REMARKS ATTR_DEF IS_NULLABLE
     SCOPE_CATALOG SCOPE_SCHEMA SCOPE_TABLE`,
    `DATA_TYPE ATTR_SIZE DECIMAL_DIGITS NUM_PREC_RADIX NULLABLE SQL_DATA_TYPE SQL_DATETIME_SUB
     CHAR_OCTET_LENGTH ORDINAL_POSITION SOURCE_DATA_TYPE`,
  ],
  pseudo_columns: [
    'TABLE_CAT TABLE_SCHEM TABLE_NAME COLUMN_NAME COLUMN_USAGE REMARKS IS_NULLABLE',
    'DATA_TYPE COLUMN_SIZE DECIMAL_DIGITS NUM_PREC_RADIX CHAR_OCTET_LENGTH',
  ],
};

function nulls(names: string, type: string): readonly (readonly [string, string])[] {
  return (names.match(/\w+/g) ?? []).map((name) => [name, `CAST(NULL AS ${type})`]);
}

/** The SQL expression of each column, by the name of the view. */
export const EMPTY_JDBC_VIEWS = Object.fromEntries(
  Object.entries(COLUMNS).map(([name, [strings, numbers]]) => [
    `system.jdbc.${name}`,
    Object.fromEntries([...nulls(strings, 'varchar'), ...nulls(numbers, 'bigint')]),
  ]),
);
