/** Tests the warning that needs a cluster. test/e2e/server/settings.slow.test.ts has the others. */
import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { newCatalog } from '../../test/support/components/new-catalog.ts';
import type { ServerDeps } from './deps.ts';
import { warnAboutSettings } from './setting-warnings.ts';

test.each([
  [6, [{ shards: 3, setting: 6 }]],
  [3, []],
  [2, []],
])('--shards %i in a cluster of three shards warns with %j', async (shards, expected) => {
  const { catalog } = await newCatalog();
  await catalog.fixShards(3);
  const warnings: object[] = [];
  const deps = {
    config: { cluster: { shards } },
    logger: { warn: (fields: object) => warnings.push(fields) },
    registry: new Registry(),
  };
  warnAboutSettings(deps as unknown as ServerDeps, catalog);
  expect(warnings).toEqual(expected);
});
