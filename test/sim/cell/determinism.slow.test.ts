/** A failure of the cell simulation can be reproduced from its seed. */
import { expect, test } from 'vitest';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { runCell } from './cell-run.ts';

test('a seed produces the same trace each time', { timeout: 600_000 }, async () => {
  const trace = async (): Promise<readonly string[]> => {
    const lines: string[] = [];
    await runCell({ seed: testSeed, steps: scaled(15, 4), trace: (line) => lines.push(line) });
    // Ids that must be unguessable are not derived from the seed.
    return lines.map((line) =>
      line.replace(/[A-Z0-9]{50,}|[0-9a-fA-F]{12,}|\/tessera-[\w-]+/g, 'id'),
    );
  };
  expect(await trace()).toEqual(await trace());
});
