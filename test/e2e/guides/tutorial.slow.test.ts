/** Runs the commands of the tutorial, and compares their output with the results that it shows. */
import { expect, onTestFinished, test } from 'vitest';
import { CommandFolder } from '../../support/clients/command-folder.ts';
import { codeBlocks } from '../../support/clients/guide-blocks.ts';

test('the tutorial shows what its commands print', async () => {
  const folder = new CommandFolder();
  onTestFinished(() => folder.remove());
  await folder.start('npm start');
  const blocks = codeBlocks('docs/guides/tutorial.md');
  expect(blocks.filter(({ language }) => language === 'csv')).toHaveLength(3);
  let printed = '';
  for (const { language, code } of blocks) {
    if (language === 'csv') expect(printed.trim().slice(-code.trim().length)).toBe(code.trim());
    else {
      const { status, stdout, stderr } = folder.run(code);
      expect(status, stderr).toBe(0);
      printed = stdout.replaceAll('\r', '');
    }
  }
});
