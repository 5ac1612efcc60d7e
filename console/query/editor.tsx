/** The SQL editor, with autocompletion and errors underlined as the user types. */
import {
  acceptCompletion,
  autocompletion,
  type CompletionContext,
  type CompletionResult,
  closeBrackets,
  closeBracketsKeymap,
  closeCompletion,
  selectedCompletion,
} from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { bracketMatching, syntaxHighlighting } from '@codemirror/language';
import { type Diagnostic, linter, lintKeymap } from '@codemirror/lint';
import { search, searchKeymap } from '@codemirror/search';
import { Annotation, EditorState, type Extension, Prec, type StateEffect } from '@codemirror/state';
import {
  Decoration,
  drawSelection,
  EditorView,
  keymap,
  lineNumbers,
  placeholder,
  ViewPlugin,
  type ViewUpdate,
} from '@codemirror/view';
import { effect } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { statementAt, statementsIn } from '../../src/query/edit/api.ts';
import { loadPart } from '../later.tsx';
import { knownSchema, schemaVersion } from '../server/schema.ts';
import { editorColours, editorTheme } from './editor-theme.ts';
import { sqlLanguage } from './language.ts';
import { setOpenEditor } from './open-editor.ts';
import { expand, isUntouched, runAll, runAt, type Tab, tab, timeRange } from './tabs.ts';

/** Debounce delay before the text is validated. */
const CHECK_AFTER_MS = 150;

/** Annotates a transaction that requires revalidation even though the text is unchanged. */
const recheck = Annotation.define<boolean>();

interface LeftEditor {
  readonly state: EditorState;
  readonly scrollTo: StateEffect<unknown>;
}

/** The saved editor state of each tab, including its cursor and undo history. */
const left = new WeakMap<Tab, LeftEditor>();

export function Editor() {
  const container = useRef<HTMLDivElement>(null);
  const currentTab = tab.value;
  useEffect(() => {
    const parent = container.current as HTMLDivElement;
    const view = new EditorView({
      parent,
      ...(left.get(currentTab) ?? { state: stateOf(currentTab) }),
    });
    setOpenEditor(view);
    view.focus();
    const stopChecks = effect(() => {
      void [schemaVersion.value, timeRange.value];
      queueMicrotask(() => view.dispatch({ annotations: recheck.of(true) }));
    });
    const stopTexts = effect(() => {
      const text = currentTab.text.value;
      const old = view.state.doc.toString();
      if (text !== old) view.dispatch({ changes: { from: 0, to: old.length, insert: text } });
    });
    return () => {
      stopChecks();
      stopTexts();
      left.set(currentTab, { state: view.state, scrollTo: view.scrollSnapshot() });
      view.destroy();
    };
  }, [currentTab]);
  return <div class="editor" ref={container} />;
}

function stateOf({ text }: Tab): EditorState {
  const keepText = EditorView.updateListener.of(({ docChanged, state }) => {
    if (docChanged) text.value = state.doc.toString();
  });
  return EditorState.create({ doc: text.peek(), extensions: [extensions(), keepText] });
}

function extensions(): Extension {
  const nonce = document.querySelector<HTMLElement>('script[nonce]')?.nonce ?? '';
  return [
    EditorView.cspNonce.of(nonce),
    Prec.highest(keymap.of([{ key: 'Enter', run: leaveWord }])),
    keymap.of([
      { key: 'Mod-Enter', run: (view) => run(view) },
      { key: 'F9', run: (view) => run(view) },
      { key: 'Mod-Shift-Enter', run: () => done(() => runAll()) },
      ...closeBracketsKeymap,
      ...defaultKeymap,
      ...historyKeymap,
      ...searchKeymap,
      ...lintKeymap,
      // When no completion list is open, Tab moves the focus out of the editor instead.
      { key: 'Tab', run: acceptCompletion },
    ]),
    lineNumbers(),
    history(),
    drawSelection(),
    bracketMatching(),
    closeBrackets(),
    search({ top: true }),
    sqlLanguage,
    syntaxHighlighting(editorColours),
    editorTheme,
    autocompletion({
      override: [proposals],
      maxRenderedOptions: 50,
      icons: false,
      // No fuzzy matching: Enter after `host` at the end of a line must not insert
      // url_extract_host.
      filterStrict: true,
    }),
    linter((view) => mistakes(view.state.doc.toString()), {
      delay: CHECK_AFTER_MS,
      needsRefresh: ({ transactions }) => transactions.some((one) => one.annotation(recheck)),
    }),
    currentStatement,
    placeholder('SELECT …'),
    EditorView.lineWrapping,
    EditorView.contentAttributes.of({ 'aria-label': 'SQL' }),
  ];
}

function run(view: EditorView): boolean {
  // Close the completion list, which would otherwise cover the result.
  closeCompletion(view);
  const { from, to } = view.state.selection.main;
  return done(() => runAt(from, to));
}

/** Makes Enter insert a newline when the selected completion has already been typed in full. */
function leaveWord(view: EditorView): boolean {
  const { state } = view;
  const proposal = selectedCompletion(state);
  const { head } = state.selection.main;
  const text = String(proposal?.apply ?? proposal?.label ?? '');
  const typed = state.sliceDoc(head - text.length, head);
  if (text !== '' && typed.toLowerCase() === text.toLowerCase()) closeCompletion(view);
  return false;
}

function done(act: () => void): true {
  act();
  return true;
}

async function proposals(context: CompletionContext): Promise<CompletionResult | null> {
  const part = await loadPart(() => import('./complete.ts'));
  return part === undefined || context.aborted ? null : await part.complete(context);
}

async function mistakes(text: string): Promise<readonly Diagnostic[]> {
  // The analyser is large, so it is loaded only when there is something to check.
  if (isUntouched(tab.value)) return [];
  const part = await loadPart(() => import('./check.ts'));
  if (part === undefined) return [];
  return statementsIn(text).flatMap(({ from, until }) => {
    const statement = text.slice(from, until);
    const mistake = part.markIn(statement, expand(statement), knownSchema);
    if (mistake === undefined) return [];
    const [start, end] = [from + mistake.from, from + mistake.until];
    return [{ from: start, to: end, severity: 'error', message: mistake.text }];
  });
}

/** Highlights the statement that Ctrl+Enter would run, if the text has several. */
const currentStatement = ViewPlugin.fromClass(
  class {
    decorations;

    constructor(view: EditorView) {
      this.decorations = linesOfStatement(view.state);
    }

    update({ docChanged, selectionSet, state }: ViewUpdate): void {
      if (docChanged || selectionSet) this.decorations = linesOfStatement(state);
    }
  },
  { decorations: (plugin) => plugin.decorations },
);

const MARK = Decoration.line({ class: 'current-statement' });

function linesOfStatement({ doc, selection }: EditorState) {
  const text = doc.toString();
  const span = statementAt(text, selection.main.head);
  if (span === undefined || statementsIn(text).length < 2) return Decoration.none;
  const [first, last] = [doc.lineAt(span.from).number, doc.lineAt(span.until).number];
  const lines = Array.from({ length: last - first + 1 }, (_, at) => doc.line(first + at).from);
  return Decoration.set(lines.map((from) => MARK.range(from)));
}
