/**
 * The editor's theme. It is defined here because the editor's style sheet overrides the console's.
 */
import { HighlightStyle } from '@codemirror/language';
import { EditorView } from '@codemirror/view';
import { tags } from '@lezer/highlight';

const RAISED = {
  backgroundColor: 'var(--page)',
  color: 'var(--text)',
  border: '1px solid var(--line)',
  borderRadius: '8px',
  boxShadow: '0 8px 24px #0003',
  overflow: 'hidden',
};

const FOCUSED_SELECTION =
  '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground';

export const editorTheme = EditorView.theme({
  '&': { height: '100%', color: 'var(--text)', backgroundColor: 'var(--page)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: '13px/1.6 var(--mono)' },
  '.cm-content': { caretColor: 'var(--text)' },
  '.cm-cursor, .cm-dropCursor': { borderLeftColor: 'var(--text)' },
  '.cm-gutters': { backgroundColor: 'var(--page)', color: 'var(--dim)', border: '0' },
  '.cm-placeholder': { color: 'var(--dim)' },
  [`.cm-selectionBackground, ${FOCUSED_SELECTION}`]: { backgroundColor: 'var(--chosen)' },
  '&.cm-focused .cm-matchingBracket': { backgroundColor: 'var(--chosen)' },
  '.current-statement': { boxShadow: 'inset 2px 0 var(--accent)' },
  '.cm-tooltip': RAISED,
  '.cm-tooltip.cm-tooltip-autocomplete > ul': {
    fontFamily: 'var(--mono)',
    maxWidth: 'min(640px, 90vw)',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '3px 10px' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': {
    backgroundColor: 'var(--chosen)',
    color: 'var(--text)',
  },
  '.cm-completionDetail': { color: 'var(--dim)' },
  '.cm-tooltip.cm-completionInfo': { padding: '8px 12px', maxWidth: '360px' },
  '.cm-diagnostic': { padding: '8px 12px', border: '0' },
  '.cm-panels': { backgroundColor: 'var(--panel)', color: 'var(--text)' },
});

/** The classes are defined in query.css. */
export const editorColours = HighlightStyle.define([
  { tag: tags.keyword, class: 'sql-keyword' },
  { tag: tags.string, class: 'sql-text' },
  { tag: tags.number, class: 'sql-number' },
  { tag: tags.comment, class: 'sql-comment' },
  { tag: tags.function(tags.variableName), class: 'sql-function' },
  { tag: tags.special(tags.variableName), class: 'sql-macro' },
]);
