/** Follows the tutorial in the console: its files are dropped, and its statements are typed. */
import { expect, test } from 'vitest';
import { writeSql } from '../support/clients/browser.ts';
import { codeBlocks } from '../support/clients/guide-blocks.ts';
import { serveConsole } from './serve-console.ts';

const Dimensions = [{ Name: 'pump', Value: 'north' }];
const { open } = serveConsole([
  { Time: `${Date.now()}`, Dimensions, MeasureName: 'flow', MeasureValue: '1' },
]);

test('the tutorial gives the same results in the browser', async () => {
  const page = await open();
  const drop = async (name: string, text: string, commands: string) => {
    await page.getByRole('link', { name: 'Tables' }).click();
    const file = { name, mimeType: 'text/csv', buffer: Buffer.from(text) };
    await page.getByLabel('Import a file').setInputFiles(file);
    await page.getByLabel('Database').fill('energy');
    if (commands.includes('--key'))
      await page.getByLabel('Rows are identified').selectOption('meter');
    if (commands.includes('--append-only')) await page.getByLabel('Keep rows that share').check();
    const rows = text.trim().split('\n').length - 1;
    await page.getByRole('button', { name: `Import ${rows} rows` }).click();
    await page.getByText(`${rows} rows stored`).waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    await page.getByRole('link', { name: 'Query' }).click();
  };
  for (const { language, code } of codeBlocks('docs/guides/tutorial.md')) {
    const [, name, text = ''] = /^cat > (\S+) <<END\n(.*)END/s.exec(code) ?? [];
    if (name !== undefined) await drop(name, text, code);
    for (const [, sql = ''] of code.matchAll(/tessera query[^"]*"(.*)"/g)) {
      await writeSql(page, sql);
      const answered = page.waitForResponse(
        (each) => each.request().postData()?.includes(sql) === true,
      );
      await page.keyboard.press('Control+Enter');
      expect((await answered).status(), sql).toBe(200);
    }
    for (const line of language === 'csv' ? code.trim().split('\n').slice(1) : []) {
      const cells = line.split(',').map((cell) => cell.replace(/\.0$/, '(\\.0)?'));
      await page.getByRole('row', { name: new RegExp(`${cells.join(' ')}$`) }).waitFor();
    }
  }
});
