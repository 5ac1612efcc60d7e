import { expect, test } from 'vitest';
import { cliText } from './cli-text.ts';

test('fields become flags, and nested values become shell-quoted JSON', () => {
  const input = {
    DatabaseName: "it's",
    RetentionProperties: { MemoryStoreRetentionPeriodInHours: 6 },
  };
  expect(cliText('write', 'CreateTable', input)).toBe(
    'aws timestream-write create-table \\\n' +
      "  --database-name 'it'\\''s' \\\n" +
      `  --retention-properties '{"MemoryStoreRetentionPeriodInHours":6}'`,
  );
});
