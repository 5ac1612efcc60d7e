/** Tests that generated statements can be replayed and shrunk. */
import { expect, test } from 'vitest';
import { Random } from '../fuzz/random.ts';
import { type ChoiceTree, emptyTree, shrink } from './choices.ts';
import { datasetOf } from './dataset.ts';
import { statementOf } from './grammar/statements.ts';

const options = { dataset: datasetOf(0), table: 't', variant: 0, isPortable: false };
const textOf = (tree: ChoiceTree): string => statementOf(tree, options).sql;

test('a long statement shrinks to little more than the part that fails', async () => {
  for (let seed = 0; ; seed++) {
    const tree = emptyTree('statement');
    const { sql } = statementOf(tree, options, new Random(seed));
    expect(textOf(tree)).toBe(sql);
    if (sql.length < 600 || !sql.includes('stddev')) continue;
    const shrunk = await shrink(tree, textOf, async (each) => textOf(each).includes('stddev'));
    expect(textOf(shrunk)).toContain('stddev');
    expect(textOf(shrunk).length).toBeLessThan(80);
    return;
  }
});
