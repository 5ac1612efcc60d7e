/**
 * Records the random choices that generate a statement, so that they can be replayed and shrunk.
 *
 * Choices form a tree with one node for each rule of the grammar that was applied. A choice that is
 * missing from a node counts as 0, and every rule lists its simplest alternative first. Removing
 * any part of the tree therefore yields a valid, simpler statement.
 */
import type { Random } from '../fuzz/random.ts';

export interface ChoiceTree {
  readonly rule: string;
  readonly draws: number[];
  readonly children: ChoiceTree[];
}

export function emptyTree(rule: string): ChoiceTree {
  return { rule, draws: [], children: [] };
}

export class Choices {
  readonly #random: Random | undefined;
  #node: ChoiceTree;
  #draws = 0;
  #children = 0;

  /** With `random` the tree is filled; without it the tree is replayed. */
  constructor(tree: ChoiceTree, random?: Random) {
    this.#node = tree;
    this.#random = random;
  }

  below(end: number): number {
    if (this.#random) this.#node.draws.push(this.#random.below(end));
    return (this.#node.draws[this.#draws++] ?? 0) % end;
  }

  /** False is the simpler choice. */
  chance(percent: number): boolean {
    return this.below(100) >= 100 - percent;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T;
  }

  /** Applies one of the alternatives, each with a probability in proportion to its weight. */
  oneOf<T>(rule: string, alternatives: readonly (readonly [weight: number, make: () => T])[]): T {
    return this.rule(rule, () => {
      let left = this.below(alternatives.reduce((sum, [weight]) => sum + weight, 0));
      for (const [weight, make] of alternatives) {
        left -= weight;
        if (left < 0) return make();
      }
      throw new Error(`${rule} has no alternative`);
    });
  }

  list<T>(rule: string, min: number, max: number, make: (index: number) => T): T[] {
    return this.rule(`list of ${rule}`, () =>
      Array.from({ length: min + this.below(max - min + 1) }, (_, index) =>
        this.rule(rule, () => make(index)),
      ),
    );
  }

  /** Records the choices of `make` in a node of their own. */
  rule<T>(rule: string, make: () => T): T {
    const [parent, draws, children] = [this.#node, this.#draws, this.#children];
    if (this.#random) parent.children.push(emptyTree(rule));
    this.#node = parent.children[children] ?? emptyTree(rule);
    this.#draws = 0;
    this.#children = 0;
    const made = make();
    this.#node = parent;
    this.#draws = draws;
    this.#children = children + 1;
    return made;
  }
}

/** Yields simpler trees, those with the largest reductions first. */
function* simplifications(tree: ChoiceTree): Generator<ChoiceTree> {
  const { rule, draws, children } = tree;
  if (draws.length + children.length > 0) yield emptyTree(rule);
  yield* descendantsOf(tree).filter((each) => each.rule === rule);
  const [count = 0] = draws;
  if (rule.startsWith('list of') && count > 0) {
    for (const at of children.keys()) {
      yield { rule, draws: [count - 1], children: children.toSpliced(at, 1) };
    }
  }
  for (const [at, draw] of draws.entries()) {
    if (draw !== 0) yield { rule, draws: draws.with(at, 0), children };
  }
  // The simplest alternative may lack the part that fails, so the other earlier ones are tried too.
  for (let earlier = 1; earlier < count; earlier++) {
    yield { rule, draws: [earlier], children };
  }
  for (const [at, child] of children.entries()) {
    for (const simpler of simplifications(child)) {
      yield { rule, draws, children: children.with(at, simpler) };
    }
  }
}

function descendantsOf({ children }: ChoiceTree): ChoiceTree[] {
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

/** Returns a tree whose statement still fails, and that no single simplification shortens. */
export async function shrink(
  start: ChoiceTree,
  textOf: (tree: ChoiceTree) => string,
  fails: (tree: ChoiceTree) => Promise<boolean>,
): Promise<ChoiceTree> {
  const tried = new Set<string>();
  let best = start;
  for (let isImproved = true; isImproved;) {
    isImproved = false;
    const { length } = textOf(best);
    for (const candidate of simplifications(best)) {
      const text = textOf(candidate);
      if (text.length >= length || tried.has(text)) continue;
      tried.add(text);
      isImproved = await fails(candidate);
      if (!isImproved) continue;
      best = candidate;
      break;
    }
  }
  return best;
}
