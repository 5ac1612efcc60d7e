/**
 * Carries what PromQL needs besides a table's samples through an export. The descriptions of its
 * metrics are in the manifest, and its marker table is a second export in a subdirectory.
 */
import type { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { callOperation } from '../call-operation.ts';
import type { TableName } from '../demo/write.ts';
import { childOf } from './input-files.ts';

export interface TableMetrics {
  readonly HasMarkers: boolean;
  readonly Descriptions: readonly object[];
}

/** This many fit in a request, whatever their help texts. */
const DESCRIPTIONS_PER_REQUEST = 100;

export function markersDirectory(directory: string): string {
  return childOf(directory, 'markers');
}

export async function readMetrics(
  client: TimestreamWriteClient,
  name: TableName,
): Promise<TableMetrics | undefined> {
  return (await call(client, 'DescribeTable', name, { IncludeMetrics: true })).Metrics;
}

/** Resolves with false if the server ignores them, as releases before 0.5.0 do. */
export async function writeMetrics(
  client: TimestreamWriteClient,
  name: TableName,
  { HasMarkers, Descriptions: all }: TableMetrics,
): Promise<boolean> {
  for (let at = 0; at === 0 || at < all.length; at += DESCRIPTIONS_PER_REQUEST) {
    const Descriptions = all.slice(at, at + DESCRIPTIONS_PER_REQUEST);
    await call(client, 'UpdateTable', name, { Metrics: { HasMarkers, Descriptions } });
  }
  return (await readMetrics(client, name)) !== undefined;
}

async function call(
  client: TimestreamWriteClient,
  operation: string,
  { database, table }: TableName,
  members: object,
) {
  const body = JSON.stringify({ DatabaseName: database, TableName: table, ...members });
  return (await callOperation(client, operation, Buffer.from(body))) as { Metrics?: TableMetrics };
}
