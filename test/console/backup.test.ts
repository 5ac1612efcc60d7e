/** Tests the backup status that the console shows. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { serveConsole } from './serve-console.ts';

const directory = mkdtempSync(join(tmpdir(), 'tessera-backup-'));
const record = {
  Time: String(Date.now()),
  Dimensions: [{ Name: 'pump', Value: 'north' }],
  MeasureName: 'load',
  MeasureValue: '1.5',
};
const { open } = serveConsole([record], ['--backup', directory]);

afterAll(() => rmSync(directory, { recursive: true, force: true }));

test.each(['light', 'dark'] as const)(
  'shows the times that can be restored, in a %s window',
  async (colorScheme) => {
    const page = await open({ colorScheme });
    await page.getByRole('link', { name: 'Now' }).click();
    const backup = page.getByRole('row').filter({ hasText: directory });
    await expect
      .poll(() => backup.getByRole('cell').allTextContents())
      .toEqual([
        expect.stringMatching(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/),
        expect.stringMatching(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/),
        expect.stringMatching(/^\d+ s$/),
        expect.stringMatching(/^[\d.]+ k?B$/),
        expect.stringMatching(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/),
      ]);
  },
);
