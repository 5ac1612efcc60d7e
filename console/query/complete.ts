/** Provides the editor's autocompletions, including macros. */
import type { Completion, CompletionContext, CompletionResult } from '@codemirror/autocomplete';
import { type Proposal, proposalsAt } from '../../src/query/edit/api.ts';
import { columnsOf, databases, tablesOf, whenKnown } from '../server/schema.ts';
import { MACROS } from './macros.ts';

const SCHEMA = { databases: () => databases.value, tables: tablesOf, columns: columnsOf };
/** Completions with a higher rank come first. */
const RANKS: Readonly<Record<Proposal['kind'], number>> = {
  database: 20,
  table: 20,
  column: 20,
  function: 0,
  keyword: -20,
};

export async function complete(context: CompletionContext): Promise<CompletionResult | null> {
  const macro = context.matchBefore(/\$\w*/);
  if (macro) return { from: macro.from, options: macroCompletions() };
  const result = await whenKnown(() => proposals(context));
  return context.aborted ? null : result;
}

function proposals({ state, pos, explicit }: CompletionContext): CompletionResult | null {
  const found = proposalsAt(state.doc.toString(), pos, SCHEMA, explicit);
  if (found === undefined) return null;
  return { from: found.from, options: found.all.map(completion), validFor: /^"?[\w:]*$/ };
}

function completion({ kind, name, text, detail, doc }: Proposal): Completion {
  return {
    label: name,
    apply: text,
    boost: RANKS[kind],
    detail: detail ?? (kind === 'keyword' ? '' : kind),
    ...(doc !== undefined && { info: doc }),
  };
}

function macroCompletions(): Completion[] {
  return Object.entries(MACROS).map(([label, detail]) => ({ label, detail }));
}
