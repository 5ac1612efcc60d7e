/** Lets small tables exercise the staging that large mutations need. */
import { type Catalog, operationsIn } from '../../../src/catalog/api.ts';

/** From now on, two of three mutations count as too large for a record until they are staged. */
export function stageOften(catalog: Catalog): void {
  const fitsRecord = catalog.fitsRecord.bind(catalog);
  let mutations = 0;
  catalog.fitsRecord = (commit) => {
    const isUnstaged = operationsIn(commit).some(
      (each) => each.kind === 'mutation-committed' && each.tiles.length > 0 && !each.staged,
    );
    const mayStage = isUnstaged && catalog.compatibility.allows('staged-changes');
    return !(mayStage && ++mutations % 3 !== 0) && fitsRecord(commit);
  };
}
