/**
 * CreateTable: returns the new table, as DescribeTable does.
 *
 * `tessera import` also sends the table's columns, because rows arriving over several connections
 * would create them in arbitrary order.
 */

import { tableResource } from '../../../base/caller.ts';
import { STORED_TYPES } from '../../../base/types.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { requireReports } from '../require-reports.ts';
import { NAME, NEW_NAME } from '../shapes/names.ts';
import { choice, list, readRequest, required, structure, text } from '../shapes/shape.ts';
import { renderTable, TABLE_PROPERTIES, tablePropertiesFrom } from '../shapes/table.ts';
import { TAGS, tagsFrom } from '../shapes/tag.ts';

const REQUEST = {
  DatabaseName: NAME,
  TableName: NEW_NAME,
  Tags: TAGS,
  ...TABLE_PROPERTIES,
  /** Dimensions have no type. */
  Columns: list(structure({ Name: required(text({ min: 1 })), Type: choice(STORED_TYPES) })),
};

export function createTable({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const request = readRequest(body, REQUEST);
    const { DatabaseName, TableName, Tags, Columns, ...properties } = request;
    const tags = Tags && tagsFrom(Tags);
    const resource = tableResource({ database: DatabaseName, table: TableName });
    context.caller.require('timestream:CreateTable', resource, { tags });
    const changes = tablePropertiesFrom(properties);
    requireReports(context.caller, changes.magneticWrites?.rejectedDataLocation?.s3);
    const table = await catalog.forAccount(context.accountId).createTable({
      database: DatabaseName,
      table: TableName,
      ...changes,
      ...(tags && { tags }),
    });
    if (Columns !== undefined) {
      await catalog.extendSchema(table.id, {
        dimensions: Columns.flatMap(({ Name, Type }) => (Type === undefined ? [Name] : [])),
        attributes: Columns.flatMap(({ Name: name, Type: type }) => (type ? [{ name, type }] : [])),
        measures: [],
      });
    }
    return stringifyExact({ Table: renderTable(table, context) });
  };
}
