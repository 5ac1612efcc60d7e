/** Draws the steps of a run. A new kind of statement does not compile until it is listed here. */
import type { AnyStatement, RuleStatement } from '../../src/query/parse/api.ts';
import {
  createDatabase,
  createTable,
  createTableAs,
  dropDatabase,
  dropNothing,
  dropTable,
  renameTable,
  undeleteTable,
} from './catalog-steps.ts';
import {
  addColumn,
  commentOn,
  dropColumn,
  dropMeasure,
  renameColumn,
  setDataType,
} from './column-steps.ts';
import type { Context, Step } from './context.ts';
import { crashDuring, crashDuringBulkInsert, REWRITING_KINDS, restart } from './crash-steps.ts';
import { merge } from './merge-steps.ts';
import { binOf, DAY_MS, MINUTE_MS } from './model.ts';
import {
  deleteBySubquery,
  deleteRows,
  insert,
  undelete,
  undeleteMutation,
  undoImport,
  update,
  updateBySubquery,
} from './row-steps.ts';
import type { Server } from './server.ts';
import { alterDatabase } from './table-kinds.ts';
import { jump, reveal, setProperties, setWriteProperties } from './time-steps.ts';
import {
  changeSourceOfDroppedView,
  correctAllBins,
  createMaterializedView,
  createPlainView,
  createView,
  dropView,
  recreateMaterializedView,
  refreshView,
} from './view-steps.ts';

/**
 * These change no database, table or view. UNLOAD only writes files to a bucket. REFRESH
 * MATERIALIZED VIEW counts as a query, and is among the extra steps.
 */
type ReadOnlyKind =
  | 'query-statement'
  | 'explain'
  | 'unload'
  | 'describe'
  | 'show-backups'
  | 'show-columns'
  | 'show-create-database'
  | 'show-create-table'
  | 'show-databases'
  | 'show-functions'
  | 'show-measures'
  | 'show-members'
  | 'show-mutations'
  | 'show-queries'
  | 'show-tables'
  | 'show-objects'
  | 'show-tiles';

/** These change no rows. The simulation of a cell checks what alerts do. */
type RuleKind = RuleStatement['kind'];

export const STATEMENTS: Record<Exclude<AnyStatement['kind'], ReadOnlyKind | RuleKind>, Step> = {
  'create-database': createDatabase,
  'alter-database': alterDatabase,
  'drop-database': dropDatabase,
  'create-table': createTable,
  'create-table-as': createTableAs,
  'rename-table': renameTable,
  'drop-table': dropTable,
  'undelete-table': undeleteTable,
  'set-properties': setProperties,
  'add-column': addColumn,
  'rename-column': renameColumn,
  'set-data-type': setDataType,
  'drop-column': dropColumn,
  'drop-measure': dropMeasure,
  'comment-on': commentOn,
  'create-view': createView,
  'drop-view': dropView,
  insert,
  merge,
  update,
  delete: deleteRows,
  undelete,
  'undelete-mutation': undeleteMutation,
  'undo-import': undoImport,
};

/** Further steps for kinds of statements, which earlier releases cannot run. */
const WITH_SUBQUERIES: Partial<typeof STATEMENTS> = {
  delete: deleteBySubquery,
  update: updateBySubquery,
};

const CRASHING_KINDS = Object.keys(STATEMENTS).filter(
  (kind) => kind !== 'alter-database',
) as (keyof typeof STATEMENTS)[];

/** Not every step sends a statement that can be interrupted, so this tries until one does. */
const crash: Step = async (context) => {
  const isRewrite = !context.oneIn(3);
  for (let hasCrashed = false; !hasCrashed;) {
    await ensureTables(context);
    const kind = context.pick(
      CRASHING_KINDS.filter((each) => REWRITING_KINDS.includes(each) === isRewrite),
    );
    const step = context.pick([STATEMENTS[kind], WITH_SUBQUERIES[kind] ?? STATEMENTS[kind]]);
    hasCrashed = await crashDuring(context, kind, step);
  }
};

/** Starting the server is the slowest part of a run, so a run has only one of these two. */
const restartOrBulkCrash: Step = async (context) => {
  await (context.oneIn(2) ? crashDuringBulkInsert : restart)(context);
};

/** The steps that a run has in addition to one of each kind, and how many of them. */
const EXTRA_STEPS: readonly (readonly [Step, number])[] = [
  [jump, 5],
  [restartOrBulkCrash, 1],
  [crash, 2],
  [setWriteProperties, 1],
  [createPlainView, 1],
  [recreateMaterializedView, 1],
  [refreshView, 1],
  [dropNothing, 1],
  [insert, 2],
  [setProperties, 3],
  [update, 1],
  [createView, 2],
  [deleteRows, 1],
  [setDataType, 1],
  [correctAllBins, 2],
  [changeSourceOfDroppedView, 1],
];

/** The steps rely on a table of each kind. */
async function ensureTables(context: Context): Promise<void> {
  for (const kind of ['multi', 'single'] as const) {
    while (!context.model.tables().some((table) => table.kind === kind))
      await createTable(context, kind);
  }
}

/** The extra steps of a short run, which has no restarts. */
export const FEW_EXTRA_STEPS: typeof EXTRA_STEPS = [
  [jump, 1],
  [refreshView, 1],
];

/** Runs all steps in a random order, and then looks for rows that should have been deleted. */
export async function runSteps(context: Context, extraSteps = EXTRA_STEPS): Promise<void> {
  // The start is aligned with the widest bin, so that a seed gives the same bins on any day.
  const weekMs = 7 * DAY_MS;
  const offsetMs = context.integer(weekMs / MINUTE_MS) * MINUTE_MS + 1000;
  await context.advance(binOf(Date.now(), weekMs) + 2 * weekMs + offsetMs);
  while (context.model.databases.size < 2) await createDatabase(context);
  const extras = extraSteps.flatMap(([step, count]) => Array<Step>(count).fill(step));
  const steps = context.shuffled([
    ...Object.values(STATEMENTS),
    ...Object.values(WITH_SUBQUERIES),
    ...extras,
  ]);
  await runInOrder(context, [createMaterializedView, ...steps]);
}

/**
 * Continues a run on another release, which has to show the same rows, and to change them as the
 * model says. The step on kinds of tables is left out, because it uses none of the stored ones.
 * So is MERGE, which earlier releases lack.
 */
export async function continueOn(context: Context, release: Server['release']): Promise<void> {
  context.server.release = release;
  const steps = Object.values(STATEMENTS).filter(
    (step) => step !== alterDatabase && step !== merge,
  );
  await runInOrder(context, [restart, ...context.shuffled([...steps, jump, jump])]);
}

async function runInOrder(context: Context, steps: readonly Step[]): Promise<void> {
  for (const step of steps) {
    await ensureTables(context);
    await step(context);
  }
  for (const relation of context.model.live()) await reveal(context, relation);
}
