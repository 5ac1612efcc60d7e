/**
 * CreateBatchLoadTask: rejected unless the data model matches the table and the source bucket
 * exists. The files' contents are validated when the task runs.
 */

import { type Caller, tableResource } from '../../../base/caller.ts';
import { validation } from '../../../base/errors.ts';
import { BATCH_LOAD_DEFINITION_CHARS_MAX } from '../../../base/limits/batch-load.ts';
import type { BatchLoadDefinition, LoadModel } from '../../../catalog/api.ts';
import { stringifyExact } from '../../../http/json.ts';
import { modelError } from '../../../jobs/api.ts';
import { BucketError, type Buckets } from '../../../substrate/buckets/api.ts';
import type { Handler, Needs } from '../operation.ts';
import { requireReports } from '../require-reports.ts';
import { csvError, DEFINITION, definitionFrom, modelFrom } from '../shapes/batch-load.ts';
import { readRequest, text } from '../shapes/shape.ts';
import { writableTable } from '../writable-table.ts';

const REQUEST = { ...DEFINITION, ClientToken: text({ min: 1, max: 64 }) };

export function createBatchLoadTask({
  catalog,
  buckets: bucketsOf,
}: Needs<'catalog' | 'buckets'>): Handler {
  return async (body, { accountId, caller }) => {
    const { ClientToken, ...members } = readRequest(body, REQUEST);
    const definition = definitionFrom(members);
    const { targetDatabaseName: database, targetTableName: table } = definition;
    requireLoad(caller, definition);
    const own = catalog.forAccount(accountId);
    const buckets = bucketsOf(accountId);
    const target = writableTable(own, { database, table });
    const error = definitionError(definition);
    if (error !== undefined) throw validation(error);
    const model = await inBucket(async () => {
      await requireBucket(buckets, definition);
      return await modelOf(buckets, definition);
    });
    const misfit = modelError(model, target);
    if (misfit !== undefined) throw validation(misfit);
    if (JSON.stringify([definition, model]).length > BATCH_LOAD_DEFINITION_CHARS_MAX) {
      const most = BATCH_LOAD_DEFINITION_CHARS_MAX;
      throw validation(`The task's definition has more than ${most} characters.`);
    }
    const { id } = await own.createBatchLoad({
      definition,
      model,
      creator: caller.userId,
      ...(ClientToken !== undefined && { clientToken: ClientToken }),
    });
    return stringifyExact({ TaskId: id });
  };
}

/** The task authorizes files and reports again once it knows their keys. */
function requireLoad(caller: Caller, definition: BatchLoadDefinition): void {
  const { targetDatabaseName: database, targetTableName: table } = definition;
  const resource = tableResource({ database, table });
  caller.require('timestream:CreateBatchLoadTask', resource);
  caller.require('timestream:WriteRecords', resource);
  const { bucketName, objectKeyPrefix: prefix = '' } =
    definition.dataSourceConfiguration.dataSourceS3Configuration;
  caller.require('s3:ListBucket', bucketName, { prefix });
  requireReports(caller, definition.reportConfiguration.reportS3Configuration);
  const { dataModelS3Configuration: model } = definition.dataModelConfiguration ?? {};
  if (model?.bucketName !== undefined) {
    caller.require('s3:GetObject', `${model.bucketName}/${model.objectKey ?? ''}`);
  }
}

function definitionError(definition: BatchLoadDefinition): string | undefined {
  const { dataModelConfiguration: model = {}, dataSourceConfiguration: source } = definition;
  const { reportS3Configuration: report } = definition.reportConfiguration;
  if ((model.dataModel === undefined) === (model.dataModelS3Configuration === undefined)) {
    return 'Exactly one of DataModel and DataModelS3Configuration is needed.';
  }
  if (report?.encryptionOption === 'SSE_KMS' && report.kmsKeyId === undefined) {
    return 'A KmsKeyId is needed for reports with the encryption option SSE_KMS.';
  }
  if (BigInt(definition.recordVersion) < 1n) return 'The RecordVersion must be 1 or greater.';
  return csvError(source.csvConfiguration);
}

async function requireBucket(buckets: Buckets, definition: BatchLoadDefinition): Promise<void> {
  const { bucketName, objectKeyPrefix = '' } =
    definition.dataSourceConfiguration.dataSourceS3Configuration;
  for await (const _ of buckets.list(bucketName, objectKeyPrefix)) return;
}

async function modelOf(buckets: Buckets, definition: BatchLoadDefinition): Promise<LoadModel> {
  const { dataModel, dataModelS3Configuration = {} } = definition.dataModelConfiguration;
  if (dataModel !== undefined) return dataModel;
  const { bucketName, objectKey } = dataModelS3Configuration;
  if (bucketName === undefined || objectKey === undefined) {
    throw validation('A DataModelS3Configuration needs a BucketName and an ObjectKey.');
  }
  const chunks: Uint8Array[] = [];
  const range = { from: 0, until: BATCH_LOAD_DEFINITION_CHARS_MAX + 1 };
  for await (const chunk of buckets.read(bucketName, objectKey, range)) chunks.push(chunk);
  const file = Buffer.concat(chunks);
  if (file.length <= BATCH_LOAD_DEFINITION_CHARS_MAX) return modelFrom(file);
  throw validation(`The data model is larger than ${BATCH_LOAD_DEFINITION_CHARS_MAX} bytes.`);
}

/** Reports a problem with a bucket to the client. */
async function inBucket<T>(act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    if (error instanceof BucketError && error.kind !== 'unavailable') {
      throw validation(error.message);
    }
    throw error;
  }
}
